import { type AddressInfo, createServer, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { KeyAndCertificate } from "../../../shared/tls/certificate.ts";

/**
 * Speaks as much SMTP (RFC 5321) as a client needs that sends one message after the other. With
 * `tls`, it offers STARTTLS.
 */
export async function startMailServer(tls?: KeyAndCertificate) {
  const state = { messages: [] as string[], recipients: [] as string[], refuses: false, defers: "", encrypted: 0 };
  const sockets = new Set<Socket>();
  const serve = (socket: Socket): void => {
    sockets.add(socket.on("error", () => {}));
    const isEncrypted = socket instanceof TLSSocket;
    let text = "";
    let isMessage = false;
    const answer = (line: string) => void socket.write(`${line}\r\n`);
    const next = (command: string) => {
      // Google's relay ends the connection like this.
      if (/^(?:EHLO|HELO) (?![\w-]+\.)/i.test(command)) return void socket.end("421 4.7.0 Try again later\r\n");
      if (/^EHLO/i.test(command) && tls !== undefined && !isEncrypted) return answer("250-relay\r\n250 STARTTLS");
      if (/^STARTTLS/i.test(command)) {
        socket.removeAllListeners("data");
        answer("220 go on");
        return serve(new TLSSocket(socket, { isServer: true, ...tls }));
      }
      const recipient = /^RCPT TO:<(.*)>/i.exec(command)?.[1];
      if (recipient === state.defers) return answer("451 greylisted");
      if (recipient !== undefined) state.recipients.push(recipient);
      if (/^DATA/i.test(command)) {
        isMessage = true;
        answer("354 go on");
      } else if (/^QUIT/i.test(command)) socket.end("221 bye\r\n");
      else answer(state.refuses && /^MAIL/i.test(command) ? "451 try again later" : "250 ok");
    };
    socket.on("data", (chunk) => {
      text += chunk.toString();
      for (;;) {
        const end = text.indexOf(isMessage ? "\r\n.\r\n" : "\r\n");
        if (end === -1) return;
        const part = text.slice(0, end);
        text = text.slice(end + (isMessage ? 5 : 2));
        if (isMessage) {
          isMessage = false;
          state.messages.push(`${part}\r\n`);
          if (isEncrypted) state.encrypted += 1;
          answer("250 stored");
        } else next(part);
      }
    });
    if (!isEncrypted) answer("220 mail.example.com");
  };
  const server = createServer(serve);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return Object.assign(state, {
    url: `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  });
}

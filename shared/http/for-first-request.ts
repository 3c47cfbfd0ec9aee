import type { Socket } from "node:net";

interface Handle {
  hasPendingRead?: () => boolean;
}

/**
 * Node ends a request with "socket hang up" if its socket has unread bytes, because on a reused
 * socket those could be a forged answer. On a new connection they are the session tickets of TLS
 * 1.3, and Node has no option for that case. So the check is off while Node takes the socket.
 */
export function forFirstRequest(socket: Socket): Socket {
  const { _handle: handle } = socket as Socket & { _handle: Handle | null };
  if (handle === null) return socket;
  handle.hasPendingRead = () => false;
  setImmediate(() => delete handle.hasPendingRead);
  return socket;
}

import type { Hono } from "hono";
import * as z from "zod/mini";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { currentValue } from "../../../shared/files/follow-files.ts";
import type { BrokerQuestions } from "../../broker/bus.ts";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";
import { limitBody, parseJsonBody } from "../request-body.ts";
import { areEqualSecrets, bearerToken } from "../request-guard.ts";

const PATH = "/mqtt/auth";
const QUESTION_MAX_BYTES = 16 * 1024;
/** All MQTT messages in RabbitMQ go through this exchange. */
const MQTT_EXCHANGE = "amq.topic";

/**
 * An external MQTT broker asks these routes who a client is and which topics it may use. Only the
 * broker knows the token, so a site learns nothing here.
 */
export function addBrokerAuthRoutes(app: Hono, { brokerQuestions }: Pick<ApiOptions, "brokerQuestions">): void {
  if (brokerQuestions === undefined) return;
  const { token, access } = brokerQuestions;
  app.use(`${PATH}/*`, async (context, next) => {
    // The token may be in the query, because RabbitMQ cannot send custom headers.
    const given = bearerToken(context.req.header("authorization")) ?? context.req.query("token");
    if (given !== undefined && areEqualSecrets(given, currentValue(token))) return next();
    return problemResponse("unauthorized", "only the MQTT broker may ask this", {
      fix: "configure the broker with the token of `broker.tokenFile`",
    });
  });
  app.use(`${PATH}/*`, limitBody(QUESTION_MAX_BYTES));
  addRabbitRoutes(app, access);
  addEmqxRoutes(app, access);
}

/**
 * Implements the protocol of rabbitmq_auth_backend_http, as described in its README at
 * https://github.com/rabbitmq/rabbitmq-server.
 */
function addRabbitRoutes(app: Hono, access: BrokerQuestions["access"]): void {
  const answer = (path: string, isAllowed: (form: URLSearchParams) => boolean) =>
    app.post(`${PATH}/rabbitmq/${path}`, async (context) => {
      const form = new URLSearchParams(await context.req.text());
      return context.text(isAllowed(form) ? "allow" : "deny");
    });
  const text = (form: URLSearchParams, name: string) => form.get(name) ?? "";
  /**
   * Remembers each site's last accepted question. RabbitMQ asks twice for each connection, once to
   * authenticate it and once to authorize it.
   */
  const authenticated = new Map<string, string>();
  answer("user", (form) => {
    const user = text(form, "username");
    const question = form.toString();
    if (authenticated.get(user) === question) return authenticated.delete(user);
    // The client id is absent for protocols other than MQTT.
    const isAllowed = access.mayConnect({ id: text(form, "client_id"), user, password: text(form, "password") });
    if (isAllowed) authenticated.set(user, question);
    return isAllowed;
  });
  // Any virtual host is allowed, because a site can use only its own topics in each of them.
  answer("vhost", () => true);
  answer("resource", (form) => {
    const [kind, name, permission] = [text(form, "resource"), text(form, "name"), text(form, "permission")];
    if (kind === "exchange") return name === MQTT_EXCHANGE && permission !== "configure";
    return kind === "queue" && [0, 1].some((qos) => name === `mqtt-subscription-${text(form, "username")}qos${qos}`);
  });
  answer("topic", (form) => {
    const action = text(form, "permission") === "write" ? "publish" : "subscribe";
    const name = text(form, "routing_key").replaceAll(".", "/").replaceAll("*", "+");
    return access.mayUse(text(form, "username"), { action, name });
  });
}

const SEND_BODY = "configure the body as in docs/hub/mqtt-cluster.md";
/** These schemas are not strict, because a broker may be configured to send more fields. */
const emqxClient = z.object({ clientid: z.string(), username: z.string(), password: z.string() });
const emqxTopic = z.object({ username: z.string(), topic: z.string(), action: z.enum(["publish", "subscribe"]) });

/**
 * Implements the "HTTP server" protocol of EMQX 5. See access-control/authn/http and authz/http at
 * docs.emqx.com.
 */
function addEmqxRoutes(app: Hono, access: BrokerQuestions["access"]): void {
  app.post(`${PATH}/emqx/user`, async (context) => {
    const body = parseJsonBody(await context.req.text(), SEND_BODY);
    const { clientid: id, username: user, password } = validate(emqxClient, body, "question");
    return context.json({ result: access.mayConnect({ id, user, password }) ? "allow" : "deny", is_superuser: false });
  });
  app.post(`${PATH}/emqx/topic`, async (context) => {
    const body = parseJsonBody(await context.req.text(), SEND_BODY);
    const { username, topic: name, action } = validate(emqxTopic, body, "question");
    return context.json({ result: access.mayUse(username, { action, name }) ? "allow" : "deny" });
  });
}

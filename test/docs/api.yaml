title: API of the hub
intro: |
  Every route of the hub for people and programs. `GET /api/v1/openapi.json` describes them with all
  fields, as [OpenAPI 3.1](openapi.json), made from the schemas that check requests and answers.

  ```sh
  curl -H "Authorization: Bearer $TOKEN" "https://hub.example.com/api/v1/sites?selector=ring=lab&state=failed,offline"
  ```

  - Answers are JSON. [Later releases](releases.md) add fields and codes, so accept unknown ones.
  - Times are RFC 3339 in UTC, durations are whole seconds, and unknown values are `null`.
  - A refusal is a problem (RFC 9457) with a [code](errors.md#answers-of-the-api).
  - A list with `next` has more pages: send its value as `cursor`, or as `before` for events.
  - With a [limited role](../hub/people.md), answers have only what you may see.
read: |
  Viewing needs a token, unless the port has no TLS and `login.required` is `false`.
write: |
  These need the role `operator` or `admin`, unless the table lists roles. Send the reason as
  `{"reason": "..."}`; with the hub's shared token also your name as `who`.

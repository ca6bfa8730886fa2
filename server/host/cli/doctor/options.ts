import { CHANNEL, USER } from '../../../../shared/operations/fields.ts'
import { integer, object, text } from '../../../../shared/operations/schema.ts'

/** Time to switch to the browser, and to change something there. */
export const TRACE_SECONDS = 30

/** The command's entry in the table of remote commands. */
export const DOCTOR = {
  summary: 'Checks a deployment at its URL, and prints the remedy for each failure.',
  input: object(
    {},
    {
      channel: { ...CHANNEL, description: 'Also check this channel. Nothing is published to it.' },
      origin: text(
        'The origin of your pages, or several with commas. Default: RESPCAST_ORIGINS.',
        4_096,
      ),
      trace: {
        ...USER,
        description:
          "Also follow your application's next message, through the Redis in REDIS_URL to an open page of this user.",
      },
      wait: integer(`Seconds that --trace waits for that message. Default: ${TRACE_SECONDS}.`, {
        minimum: 1,
        maximum: 3_600,
      }),
    },
  ),
  positional: ['channel'],
  example: { channel: 'room:7', origin: 'https://app.example.com' },
}

import { expect, test } from 'vitest'
import { untilEnd } from '../../support/until-end.ts'
import { variants } from '../../support/variants.ts'
import { answerBed, delta, startGateway, textsOf } from './bed.ts'

test.each(
  variants(
    [
      ['SIGTERM', 'ends'],
      ['SIGKILL', 'ends'],
      ['SIGKILL', 'is cancelled'],
    ],
    (_, at) => at === 1,
  ),
)('an answer outlasts a restart after %s, and %s', async (signal, ending) => {
  const server = await untilEnd(startGateway(undefined, '--history-save', 'yes'))
  const { calls, errors, open, send, stored } = answerBed([server])
  const tab = open()
  const asked = tab.ask('q')
  await tab.see('q', 'a1')
  await server.kill(signal)
  calls[0].write(delta('b'))
  if (ending === 'ends') calls[0].end()
  await server.start()
  if (ending !== 'ends') await send('DELETE', { at: 1 })
  await asked
  expect([tab.error, textsOf(tab.messages), errors]).toEqual([undefined, ['q', 'a1b'], []])
  expect([stored(), calls[0].abortSignal.aborted]).toEqual([['q', 'a1b'], ending !== 'ends'])
})

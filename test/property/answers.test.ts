import { Chat } from '@ai-sdk/react'
import * as ai from 'ai'
import { expect, test } from 'vitest'
import { respcast } from '../../server/index.ts'
import { RespcastChatTransport } from '../../web/ai/index.ts'
import * as answers from '../../server/backend/answers/index.ts'
import { connect } from '../../web/client/index.ts'
import { expectSameAnswers, STRIDES } from './answers/comparison.ts'
import { COVERING_SEEDS, FEATURES, scriptOf } from './answers/script.ts'

const kit = { ai, Chat, version: 7, ...answers, RespcastChatTransport, connect, respcast }

test('the generated answers have every feature', () => {
  const features = COVERING_SEEDS.flatMap((seed) => [...scriptOf(seed).features])
  expect(new Set(features)).toEqual(new Set(FEATURES))
})

test.each(COVERING_SEEDS)(
  'answer %i, interrupted at each chunk, ends as with DefaultChatTransport',
  (seed) => expectSameAnswers(kit, seed, STRIDES.twice),
)

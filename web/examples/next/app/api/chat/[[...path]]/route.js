import { convertToModelMessages, isStepCount, streamText, tool } from 'ai'
import { after } from 'next/server'
import { answerRoutes } from 'respcast/answers'
import { z } from 'zod'
import { db } from '../../../../demo/db.js'
import { model } from '../../../../demo/model.js'
import { currentUser } from '../../../../demo/session.js'
import { respcast, ROOM } from '../../../backend.js'

export const { POST, GET, DELETE } = answerRoutes(respcast, {
  user: currentUser,
  load: ({ user, chatId }) => db.chats.get([user, chatId]),
  save: ({ user, chatId, messages }) => db.chats.set([user, chatId], messages),
  answer: async ({ user, messages, abortSignal }) =>
    streamText({
      model,
      messages: await convertToModelMessages(messages),
      tools: { whoIsOnline: whoIsOnline(user) },
      stopWhen: isStepCount(3),
      abortSignal,
    }),
  waitUntil: after,
})

function whoIsOnline(user) {
  return tool({
    description: 'Lists the users who are online in the lobby',
    inputSchema: z.object({}),
    execute: async () => {
      if (await db.removals.get(user)) return []

      const { members } = await respcast.members(ROOM)
      return members.map((member) => member.subject)
    },
  })
}

import { db } from './db.ts'
import { app, respcast } from './server.ts'

app.put('/cards/:id', async (request, response) => {
  const card = await db.moveCard(request.params.id, request.body)

  await respcast.emit(`board:${card.board}`, 'cardMoved', card, {
    except: request.headers['x-socket-id'],
  })
  response.json(card)
})

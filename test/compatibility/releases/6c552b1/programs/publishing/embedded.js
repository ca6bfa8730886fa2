const respcast = await attach(server, { channels })
respcast.onPublish('room:{id}', moderate)

await client.publish('room:7', 'hello', { retry: true }).catch((error) => {
  show(error.mayBePublished ? 'This message may have been sent.' : `Not sent: ${error.message}`)
})

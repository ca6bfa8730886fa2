await respcast.mute('room:7', '43', { seconds: 600 })
await respcast.ban('44', { seconds: 3600, reason: 'spam' })
await respcast.signOut('45')

const client = connect('https://push.example.com', { token, appDefaults: true })

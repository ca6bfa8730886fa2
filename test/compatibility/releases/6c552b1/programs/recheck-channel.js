await respcast.recheckChannel('room:7')

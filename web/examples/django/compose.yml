services:
  redis:
    image: valkey/valkey:8.1-alpine
    command: --appendonly yes --maxmemory-policy volatile-lru
    ports: ['127.0.0.1:6379:6379']
    volumes: ['redis:/data']

  respcast:
    image: respcast
    env_file: respcast.env
    environment:
      REDIS_URL: redis://redis:6379/9
    ports: ['127.0.0.1:8080:8080']
    restart: unless-stopped

volumes:
  redis:

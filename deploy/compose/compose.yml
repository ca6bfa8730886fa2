# Valkey, two gateways before it, and nginx before them: docs/operate/production.md.
#   openssl rand -base64 48 > jwt-secret
#   RESPCAST_PASSWORD=... docker compose up --build
name: respcast

x-gateway: &gateway
  image: respcast
  # The image is in no registry: gateway-1 builds it.
  pull_policy: never
  restart: unless-stopped
  # The drain takes up to 40 s.
  stop_grace_period: 45s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  ulimits:
    nofile: 65536
  environment:
    RESPCAST_CONF_REQUIREPASS: ${RESPCAST_PASSWORD:?set RESPCAST_PASSWORD}
    RESPCAST_CONF_USER: backend on password-from=RESPCAST_CONF_REQUIREPASS allchannels +@all
  secrets:
    - jwt-secret
  networks:
    inside:
  depends_on:
    valkey:
      condition: service_healthy

services:
  valkey:
    image: valkey/valkey:8.1-alpine
    restart: unless-stopped
    command:
      - valkey-server
      - --save
      - ''
      - --appendonly
      - 'yes'
      # A gateway that cannot read for a moment keeps its link and its messages.
      - --client-output-buffer-limit
      - pubsub 256mb 128mb 60
    volumes:
      - valkey:/data
    networks:
      inside:
    healthcheck:
      test: ['CMD', 'valkey-cli', 'ping']
      interval: 5s
      timeout: 3s
      retries: 5

  gateway-1:
    <<: *gateway
    # Only here, because parallel builds of one tag can fail with "already exists".
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    volumes:
      - ./respcast.conf:/etc/respcast/respcast.conf:ro
      - gateway-1:/var/lib/respcast

  gateway-2:
    <<: *gateway
    volumes:
      - ./respcast.conf:/etc/respcast/respcast.conf:ro
      - gateway-2:/var/lib/respcast

  nginx:
    image: nginx:1.28-alpine
    restart: unless-stopped
    ulimits:
      nofile: 65536
    ports:
      - '127.0.0.1:8080:8080'
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
    networks:
      inside:
        ipv4_address: 172.30.80.2
    depends_on:
      gateway-1:
        condition: service_healthy
      gateway-2:
        condition: service_healthy

networks:
  inside:
    ipam:
      config:
        - subnet: 172.30.80.0/24
          # For all but nginx, whose address the gateways believe.
          ip_range: 172.30.80.128/25

volumes:
  valkey:
  gateway-1:
  gateway-2:

secrets:
  jwt-secret:
    file: ./jwt-secret

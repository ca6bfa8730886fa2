/* openload: publishes at a fixed rate over loopback, whether or not the server keeps up, and measures each delivery.
 *
 *   cc -O2 -o openload openload.c -lssl -lcrypto
 *   openload --proto resp|ws|nats|nchan|plain|socketio --port P --publish-port P --pid PID --subscribers N --channels C
 *            [--payload B] [--token T] [--tls 1] [--follow 1] [--sleep 1] [--lossy 1] [--stream 1]
 *
 * Subscribers speak RESP3 over TCP (resp), RESP3 over WebSocket (ws), NATS or Nchan over WebSocket (nats, nchan), or the protocol of
 * a server in ../peers (plain, socketio). One publisher connects without TLS: over WebSocket to those two, otherwise over TCP.
 * Nchan binds a WebSocket publisher to the channel in its URL, so it gets pipelined HTTP requests.
 * With --stream, it adds Socket.IO's messages to the stream of the Redis Streams adapter instead.
 * A lost message is an error. With --lossy, a trial ends after a silence, and counts the subscribers that lost one without a gap push.
 * The generator polls without a pause, unless --sleep lets it wait for up to 1 ms, to share its core.
 *
 * Each input line "RATE SECONDS" runs one trial on the same connections and prints one line of JSON.
 * Latency counts from the time a message was due, so a stalled publisher is charged to the server. "delay" counts from the
 * reply to PUBLISH. A publisher that is behind when the trial ends does not send the rest. SIGUSR1 ends a trial early.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum protocol { RESP, WS, NATS, NCHAN, PLAIN, SOCKET_IO };

/* A payload starts with MARK and its sequence number. No framing byte of any protocol can pass for the mark. */
static const char MARK[] = "~#~#";
enum { MARK_BYTES = 4, DIGITS = 8, HEAD_BYTES = MARK_BYTES + DIGITS };
/* Histogram buckets are 1/64 of a power of two wide. */
enum { SUB_BITS = 6, BUCKETS = 64 << SUB_BITS };
enum { READ_BYTES = 1 << 18, SEND_BYTES = 1 << 16, STALL_S = 30, QUIET_S = 3 };

struct peer {
  int fd;
  SSL *ssl;
  /* In this trial. */
  int received, has_gap;
  /* The end of the last read, which may hold the start of a payload. */
  char carry[HEAD_BYTES - 1];
};

struct histogram {
  uint64_t counts[BUCKETS], total;
};

static enum protocol protocol;
static int port, publish_port, server_pid, subscribers, channels, payload = 200, follow, sleep_ms, lossy, stream;
static volatile sig_atomic_t is_ended;
static const char *token;
static SSL_CTX *tls;
static struct peer *peers, publisher;
static int epoll;

static void fail(const char *what) {
  fprintf(stderr, "openload: %s: %s\n", what, strerror(errno));
  exit(2);
}

static uint64_t clock_ns(clockid_t clock) {
  struct timespec time;
  if (clock_gettime(clock, &time)) fail("clock");
  return time.tv_sec * 1000000000ull + time.tv_nsec;
}

static uint64_t now_ns(void) { return clock_ns(CLOCK_MONOTONIC); }

static uint64_t server_cpu_ns(void) {
  clockid_t clock;
  if ((errno = clock_getcpuclockid(server_pid, &clock))) fail("server's CPU clock");
  return clock_ns(clock);
}

static void record(struct histogram *histogram, uint64_t ns) {
  int shift = 63 - __builtin_clzll(ns | 1 << SUB_BITS) - SUB_BITS;
  histogram->counts[(shift << SUB_BITS) + (ns >> shift)]++;
  histogram->total++;
}

static double percentile_ms(const struct histogram *histogram, double part) {
  uint64_t seen = 0;
  for (int bucket = 0; bucket < BUCKETS && histogram->total; bucket++) {
    seen += histogram->counts[bucket];
    if (seen < part * histogram->total) continue;
    int shift = bucket >> SUB_BITS ? (bucket >> SUB_BITS) - 1 : 0;
    return ((uint64_t)(bucket - (shift << SUB_BITS) + 1) << shift) / 1e6;
  }
  return 0;
}

static struct peer dial(int to, int secure) {
  struct peer peer = {.fd = socket(AF_INET, SOCK_STREAM, 0)};
  int on = 1;
  if (peer.fd < 0) fail("socket");
  setsockopt(peer.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  struct timeval patience = {.tv_sec = STALL_S};
  setsockopt(peer.fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(to), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  if (connect(peer.fd, (void *)&address, sizeof address)) fail("connect");
  if (!secure) return peer;
  peer.ssl = SSL_new(tls);
  SSL_set_fd(peer.ssl, peer.fd);
  if (SSL_connect(peer.ssl) != 1) fail("TLS handshake");
  return peer;
}

/* Returns 0 if nothing can be read now. */
static size_t receive(struct peer *peer, char *into, size_t most) {
  errno = 0;
  ssize_t length = peer->ssl ? SSL_read(peer->ssl, into, most) : read(peer->fd, into, most);
  if (length > 0) return length;
  if (peer->ssl ? SSL_get_error(peer->ssl, length) != SSL_ERROR_WANT_READ : errno != EAGAIN) fail("the server closed a connection");
  return 0;
}

/* A client must mask its frames, and a key of zero would let the server skip the unmasking. */
static size_t frame(char *into, const char *bytes, size_t length) {
  static const char key[] = "\x37\xfa\x21\x3d";
  size_t at = 0;
  into[at++] = (char)(protocol == SOCKET_IO ? 0x81 : 0x82);
  into[at++] = (char)(0x80 | (length < 126 ? length : 126));
  if (length >= 126) into[at++] = length >> 8, into[at++] = length;
  memcpy(into + at, key, 4);
  for (size_t i = 0; i < length; i++) into[at + 4 + i] = bytes[i] ^ key[i & 3];
  return at + 4 + length;
}

static void request(struct peer *peer, int framed, const char *text, const char *expected) {
  char bytes[8192];
  size_t length = framed ? frame(bytes, text, strlen(text)) : strlen(text);
  const char *out = framed ? bytes : text;
  if ((peer->ssl ? SSL_write(peer->ssl, out, length) : write(peer->fd, out, length)) != (ssize_t)length) fail("write");
  for (length = 0; !memmem(bytes, length, expected, strlen(expected));) {
    size_t more = receive(peer, bytes + length, sizeof bytes - length);
    if (!more) fprintf(stderr, "expected %s, received %.*s\n", expected, (int)length, bytes), fail("read");
    length += more;
  }
}

static void upgrade(struct peer *peer, const char *path) {
  char text[4096];
  int at = sprintf(text, "GET %s HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                         "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n",
                   protocol == SOCKET_IO ? "/socket.io/?EIO=4&transport=websocket" : path);
  if (protocol == WS) at += sprintf(text + at, "Sec-WebSocket-Protocol: resp3\r\nAuthorization: Bearer %s\r\n", token);
  sprintf(text + at, "\r\n");
  request(peer, 0, text, " 101 ");
  if (protocol != SOCKET_IO) return;
  sprintf(text, "40/rooms,{\"token\":\"%s\"}", token);
  request(peer, 1, text, "40/rooms,{");
}

static struct peer subscribe(int channel) {
  struct peer peer = dial(port, tls != NULL);
  char text[256];
  const char *expected = follow ? "xposition" : protocol == NATS ? "PONG" : "subscribe";
  if (protocol == RESP) sprintf(text, "HELLO 3\r\nSUBSCRIBE bench.%d\r\n", channel);
  if (protocol == WS) sprintf(text, follow ? "XSUBSCRIBE STREAMS bench.%d $\r\n" : "SUBSCRIBE bench.%d\r\n", channel);
  if (protocol == NATS) sprintf(text, "CONNECT {\"verbose\":false}\r\nSUB bench.%d 1\r\nPING\r\n", channel);
  if (protocol == PLAIN) sprintf(text, "S bench.%d ", channel);
  if (protocol == SOCKET_IO) sprintf(text, "42/rooms,1[\"subscribe\",\"bench.%d\"]", channel);
  if (protocol == NCHAN) sprintf(text, "/sub/bench.%d", channel);
  if (protocol != RESP) upgrade(&peer, protocol == NCHAN ? text : "/ws");
  if (protocol != NCHAN) request(&peer, protocol != RESP, text, expected);
  return peer;
}

static void watch(struct peer *peer) {
  struct epoll_event event = {.events = EPOLLIN, .data.ptr = peer};
  fcntl(peer->fd, F_SETFL, O_NONBLOCK);
  if (epoll_ctl(epoll, EPOLL_CTL_ADD, peer->fd, &event)) fail("epoll");
}

/* The adapter's XADD for a broadcast, up to the last argument. At its default of 10,000 entries, a burst loses messages. */
static const char STREAM_BROADCAST[] =
    "*14\r\n$4\r\nXADD\r\n$9\r\nsocket.io\r\n$6\r\nMAXLEN\r\n$1\r\n~\r\n$6\r\n200000\r\n$1\r\n*\r\n"
    "$3\r\nuid\r\n$7\r\nemitter\r\n$3\r\nnsp\r\n$6\r\n/rooms\r\n$4\r\ntype\r\n$1\r\n3\r\n$4\r\ndata\r\n";

static size_t encode_publish(char *into, int channel, uint32_t sequence) {
  char name[32], text[SEND_BYTES];
  int name_bytes = sprintf(name, "bench.%d", channel);
  char *out = protocol >= PLAIN ? text : into;
  size_t at = protocol == PLAIN  ? sprintf(out, "P %s ", name)
              : stream           ? sprintf(out, "{\"packet\":{\"type\":2,\"data\":[\"message\",\"")
              : protocol == SOCKET_IO ? sprintf(out, "42/rooms,[\"publish\",\"%s\",\"", name)
              : protocol == NCHAN ? sprintf(out, "POST /pub/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n", name, payload)
              : protocol == NATS ? sprintf(out, "PUB %s %d\r\n", name, payload)
                                 : sprintf(out, "*3\r\n$7\r\nPUBLISH\r\n$%d\r\n%s\r\n$%d\r\n", name_bytes, name, payload);
  memset(out + at, 'x', payload);
  memcpy(out + at, MARK, MARK_BYTES);
  for (int i = 0; i < DIGITS; i++) out[at + MARK_BYTES + i] = 'A' + (sequence >> 4 * i & 15);
  at += payload;
  if (protocol == SOCKET_IO) at += sprintf(out + at, "\"]");
  if (stream) {
    at += sprintf(out + at, "},\"opts\":{\"rooms\":[\"%s\"],\"except\":[],\"flags\":{}}}", name);
    return sprintf(into, "%s$%zu\r\n%s\r\n", STREAM_BROADCAST, at, text);
  }
  if (protocol >= PLAIN) return frame(into, text, at);
  if (protocol == NCHAN) return at;
  memcpy(out + at, "\r\n", 2);
  return at + 2;
}

struct trial {
  uint64_t start_ns, sent, answered, expected, received;
  double period_ns;
  uint64_t *answered_ns;
  struct histogram latency, delay;
};

static void read_replies(struct trial *trial) {
  static char bytes[READ_BYTES];
  size_t length = receive(&publisher, bytes, sizeof bytes);
  if (protocol != RESP && protocol != WS) return;
  if (memchr(bytes, '-', length)) fprintf(stderr, "%.*s\n", (int)length, bytes), fail("PUBLISH failed");
  uint64_t now = now_ns();
  for (size_t i = 0; i < length; i++) {
    if (bytes[i] == '\n') trial->answered_ns[trial->answered++] = now;
  }
}

static void read_messages(struct trial *trial, struct peer *peer) {
  static char bytes[sizeof peer->carry + READ_BYTES];
  do {
    char *end = bytes + sizeof peer->carry;
    end += receive(peer, end, READ_BYTES);
    memcpy(bytes, peer->carry, sizeof peer->carry);
    memcpy(peer->carry, end - sizeof peer->carry, sizeof peer->carry);
    if (lossy && !peer->has_gap) peer->has_gap = memmem(bytes, end - bytes, "gap\r\n", 5) != NULL;
    uint64_t now = now_ns();
    for (char *at = bytes; (at = memchr(at, MARK[0], end - at)) && end - at >= HEAD_BYTES; at++) {
      if (memcmp(at, MARK, MARK_BYTES)) continue;
      uint32_t sequence = 0;
      for (int i = 0; i < DIGITS; i++) sequence |= (uint32_t)(at[MARK_BYTES + i] - 'A') << 4 * i;
      record(&trial->latency, now - trial->start_ns - (uint64_t)(sequence * trial->period_ns));
      record(&trial->delay, sequence < trial->answered ? now - trial->answered_ns[sequence] : 0);
      trial->received++, peer->received++;
      at += HEAD_BYTES - 1;
    }
  } while (peer->ssl && SSL_has_pending(peer->ssl) && SSL_peek(peer->ssl, bytes, 1) > 0);
}

static void run(double rate, double seconds) {
  static char out[2 * SEND_BYTES];
  static uint64_t random = 1;
  uint64_t planned = llround(rate * seconds), cpu_ns = server_cpu_ns(), idle_ns = 0;
  struct trial *trial = calloc(1, sizeof *trial);
  trial->answered_ns = calloc(planned + 1, sizeof *trial->answered_ns);
  int *sent_to = calloc(channels, sizeof *sent_to);
  trial->period_ns = 1e9 / rate;
  uint64_t now = trial->start_ns = now_ns(), heard_ns = now, end_ns = now + seconds * 1e9;
  size_t length = 0;
  for (int is_over = 0, is_behind = 0;;) {
    is_over |= is_ended || trial->sent == planned || (now > end_ns && is_behind);
    while (!is_over && length < SEND_BYTES && trial->sent < planned && trial->start_ns + trial->sent * trial->period_ns <= now) {
      random = random * 6364136223846793005ull + 1442695040888963407ull;
      int channel = (random >> 33) % channels;
      length += encode_publish(out + length, channel, trial->sent++);
      sent_to[channel]++;
      trial->expected += subscribers / channels + (channel < subscribers % channels);
    }
    is_behind = length >= SEND_BYTES;
    ssize_t written = length ? write(publisher.fd, out, length) : 0;
    if (written < 0 && errno != EAGAIN) fail("publish");
    if (written > 0) memmove(out, out + written, length -= written);
    int is_answered = trial->answered == trial->sent || protocol >= NATS;
    if (is_over && !length && is_answered && trial->received >= trial->expected) break;

    struct epoll_event events[64];
    int count = epoll_wait(epoll, events, 64, sleep_ms);
    for (int i = 0; i < count; i++) {
      if (events[i].data.ptr == &publisher) read_replies(trial);
      else read_messages(trial, events[i].data.ptr);
    }
    uint64_t before = now;
    now = now_ns();
    if (count > 0 || written > 0) heard_ns = now;
    else idle_ns += now - before;
    if (lossy && is_over && is_answered && now - heard_ns > QUIET_S * 1e9) break;
    if (now - heard_ns > STALL_S * 1e9) fail("messages are missing");
  }
  int gapped = 0, unnotified = 0;
  for (int i = 0; i < subscribers; i++) {
    gapped += peers[i].has_gap;
    unnotified += !peers[i].has_gap && peers[i].received != sent_to[i % channels];
    peers[i].received = peers[i].has_gap = 0;
  }
  double elapsed_ns = fmax(now - trial->start_ns, is_ended ? 0 : seconds * 1e9);
  is_ended = 0;
  printf("{\"rate\":%.0f,\"planned\":%lu,\"published\":%lu,\"deliveries\":%lu,\"seconds\":%.3f,\"cpu\":%.3f,\"generatorBusy\":%.2f,"
         "\"p50Ms\":%.3f,\"p99Ms\":%.3f,\"delayP99Ms\":%.3f,\"gapped\":%d,\"unnotified\":%d}\n",
         rate, planned, trial->sent, trial->received, elapsed_ns / 1e9, (server_cpu_ns() - cpu_ns) / elapsed_ns,
         (now - trial->start_ns - idle_ns) / elapsed_ns, percentile_ms(&trial->latency, 0.5), percentile_ms(&trial->latency, 0.99),
         percentile_ms(&trial->delay, 0.99), gapped, unnotified);
  fflush(stdout);
  free(trial->answered_ns);
  free(trial);
  free(sent_to);
}

static void parse_option(const char *name, const char *value) {
  if (!strcmp(name, "--proto")) protocol = !strcmp(value, "ws") ? WS : !strcmp(value, "nats") ? NATS : !strcmp(value, "nchan") ? NCHAN : !strcmp(value, "plain") ? PLAIN : !strcmp(value, "socketio") ? SOCKET_IO : RESP;
  else if (!strcmp(name, "--port")) port = atoi(value);
  else if (!strcmp(name, "--publish-port")) publish_port = atoi(value);
  else if (!strcmp(name, "--pid")) server_pid = atoi(value);
  else if (!strcmp(name, "--subscribers")) subscribers = atoi(value);
  else if (!strcmp(name, "--channels")) channels = atoi(value);
  else if (!strcmp(name, "--payload")) payload = atoi(value);
  else if (!strcmp(name, "--token")) token = value;
  else if (!strcmp(name, "--follow")) follow = atoi(value);
  else if (!strcmp(name, "--sleep")) sleep_ms = atoi(value);
  else if (!strcmp(name, "--lossy")) lossy = atoi(value);
  else if (!strcmp(name, "--stream")) stream = atoi(value);
  else if (!strcmp(name, "--tls")) tls = atoi(value) ? SSL_CTX_new(TLS_client_method()) : NULL;
  else errno = EINVAL, fail(name);
}

static void end_trial(int number) { is_ended = number; }

int main(int argc, char **argv) {
  for (int i = 1; i + 1 < argc; i += 2) parse_option(argv[i], argv[i + 1]);
  if (channels < 1 || payload < HEAD_BYTES || payload > SEND_BYTES / 2) errno = EINVAL, fail("--channels or --payload");
  if (tls) SSL_CTX_set_read_ahead(tls, 1), SSL_CTX_set1_groups_list(tls, "X25519");
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);

  signal(SIGUSR1, end_trial);
  epoll = epoll_create1(0);
  peers = calloc(subscribers, sizeof *peers);
  for (int i = 0; i < subscribers; i++) {
    peers[i] = subscribe(i % channels);
    watch(&peers[i]);
  }
  publisher = dial(publish_port, 0);
  if (protocol >= PLAIN && !stream) upgrade(&publisher, "/ws");
  if (protocol == NATS) request(&publisher, 0, "CONNECT {\"verbose\":false}\r\nPING\r\n", "PONG");
  watch(&publisher);
  puts("ready");
  fflush(stdout);
  for (double rate, seconds; scanf("%lf %lf", &rate, &seconds) == 2;) run(rate, seconds);
  return 0;
}

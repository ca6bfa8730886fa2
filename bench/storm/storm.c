/* storm: connects many clients over loopback at once. Each follows a script, and is live at the end of it.
 *
 *   cc -O2 -o storm storm.c -lssl -lcrypto
 *   storm PORT SCRIPTS CLIENTS STEPS [SESSION]
 *
 * SCRIPTS holds STEPS steps for each client: the bytes to send, then the bytes to wait for, each after its length (32 bits, little-endian).
 * SESSION turns TLS on. It is a file with a TLS session that all clients offer. If it is empty, it receives the first client's session.
 *
 * Like the client library, a client tries again after a jittered backoff if its connection is closed, or if it is not live after 10 s.
 * The program prints "ready" as it begins, and one line of JSON when all are live. It keeps the connections until it is ended.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { TIMEOUT_MS = 10000, BACKOFF_MS = 500, MAX_ATTEMPTS = 6, SWEEP_MS = 50, READ_BYTES = 1 << 16 };

struct bytes {
  char *data;
  uint32_t length;
};

struct step {
  struct bytes send, expect;
};

struct client {
  int fd, attempts;
  /* -1 until it is connected. */
  int step;
  SSL *ssl;
  struct step *script;
  /* All input of this attempt, so that replies may come in any order. */
  struct bytes input;
  /* The end of the attempt, or of the backoff if fd is -1. */
  double due_ms;
};

static int port, steps, epoll, live, retries, resumed;
static struct client *clients;
static SSL_CTX *tls;
static SSL_SESSION *session;

static void fail(const char *what) {
  fprintf(stderr, "storm: %s: %s\n", what, strerror(errno));
  exit(2);
}

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static struct bytes read_field(FILE *file) {
  struct bytes field;
  if (fread(&field.length, 4, 1, file) != 1) fail("scripts");
  field.data = malloc(field.length);
  if (fread(field.data, 1, field.length, file) != field.length) fail("scripts");
  return field;
}

/* Computes the ClientHello in advance, since one core stands in for thousands of devices. */
static void prepare(struct client *client) {
  client->fd = -1;
  if (!tls) return;
  client->ssl = SSL_new(tls);
  SSL_set_bio(client->ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  /* OpenSSL uses a session only once. */
  if (session) SSL_set_session(client->ssl, SSL_SESSION_dup(session));
  SSL_connect(client->ssl);
}

/* Returns 1 if it is connected already. */
static int dial(struct client *client) {
  int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (fd < 0) fail("socket");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  /* A reset leaves no socket in TIME_WAIT to slow the next storm. */
  setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
  /* Each client has its own address, from 127.1.0.0 on, because servers have limits per address. */
  struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7f010000 + (client - clients))};
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  if (bind(fd, (void *)&from, sizeof from)) fail("bind");
  if (connect(fd, (void *)&to, sizeof to) && errno != EINPROGRESS) fail("connect");
  struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = client};
  if (epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event)) fail("epoll");
  client->fd = fd, client->step = -1, client->input.length = 0, client->due_ms = now_ms() + TIMEOUT_MS;
  return !getpeername(fd, (void *)&to, &(socklen_t){sizeof to});
}

static void retry(struct client *client) {
  if (client->step == steps) fail("the server closed a live connection");
  if (client->attempts + 1 == MAX_ATTEMPTS) fprintf(stderr, "received %.*s\n", client->input.length, client->input.data), fail("a client gave up");
  SSL_free(client->ssl);
  ERR_clear_error();
  close(client->fd);
  prepare(client);
  client->due_ms = now_ms() + drand48() * (BACKOFF_MS << client->attempts++);
  retries++;
}

/* These return 0 if the connection has failed. */

static int next_step(struct client *client) {
  if (++client->step == steps) {
    resumed += client->ssl && SSL_session_reused(client->ssl);
    return ++live;
  }
  struct bytes out = client->script[client->step].send;
  return !out.length || (client->ssl ? SSL_write(client->ssl, out.data, out.length) : write(client->fd, out.data, out.length)) == out.length;
}

static int shake_hands(struct client *client) {
  if (SSL_get_fd(client->ssl) < 0) {
    char *hello;
    long length = BIO_get_mem_data(SSL_get_wbio(client->ssl), &hello);
    return write(client->fd, hello, length) == length && SSL_set_fd(client->ssl, client->fd);
  }
  int result = SSL_connect(client->ssl);
  return result == 1 ? next_step(client) : SSL_get_error(client->ssl, result) == SSL_ERROR_WANT_READ;
}

static int advance(struct client *client) {
  static char chunk[READ_BYTES];
  if (client->step < 0) return tls ? shake_hands(client) : next_step(client);
  struct bytes *input = &client->input;
  for (;;) {
    ssize_t length = client->ssl ? SSL_read(client->ssl, chunk, sizeof chunk) : read(client->fd, chunk, sizeof chunk);
    if (length <= 0) return client->ssl ? SSL_get_error(client->ssl, length) == SSL_ERROR_WANT_READ : length < 0 && errno == EAGAIN;
    input->data = realloc(input->data, input->length + length);
    memcpy(input->data + input->length, chunk, length);
    input->length += length;
    while (client->step < steps) {
      struct bytes expect = client->script[client->step].expect;
      if (!memmem(input->data, input->length, expect.data, expect.length)) break;
      if (!next_step(client)) return 0;
    }
  }
}

static void handle_event(int wait_ms) {
  struct epoll_event event;
  if (epoll_wait(epoll, &event, 1, wait_ms) == 1 && !advance(event.data.ptr)) retry(event.data.ptr);
}

int main(int argc, char **argv) {
  if (argc < 5) errno = EINVAL, fail("arguments");
  int count = atoi(argv[3]);
  port = atoi(argv[1]), steps = atoi(argv[4]), epoll = epoll_create1(0);
  FILE *session_file = NULL;
  if (argc > 5) {
    if (!(session_file = fopen(argv[5], "a+"))) fail(argv[5]);
    session = PEM_read_SSL_SESSION(session_file, NULL, NULL, NULL);
    ERR_clear_error();
    tls = SSL_CTX_new(TLS_client_method());
    /* The default depends on the system, and P-384 costs several times as much. */
    SSL_CTX_set1_groups_list(tls, "X25519");
  }
  signal(SIGPIPE, SIG_IGN);
  FILE *file = fopen(argv[2], "rb");
  if (!file) fail(argv[2]);
  clients = calloc(count, sizeof *clients);
  for (struct client *client = clients; client < clients + count; client++) {
    prepare(client);
    client->script = calloc(steps, sizeof *client->script);
    for (int i = 0; i < steps; i++) client->script[i].send = read_field(file), client->script[i].expect = read_field(file);
  }

  puts("ready");
  fflush(stdout);
  clock_t start_cpu = clock();
  double start_ms = now_ms(), swept_ms = 0;
  while (live < count) {
    if (now_ms() - swept_ms >= SWEEP_MS) {
      swept_ms = now_ms();
      for (struct client *client = clients; client < clients + count; client++) {
        if (client->step == steps || client->due_ms > swept_ms) continue;
        if (client->fd >= 0 || (dial(client) && !advance(client))) retry(client);
        /* The first clients must not wait for the last one to connect. */
        if (!tls || (client - clients) % 4 == 0) handle_event(0), handle_event(0);
      }
    }
    handle_event(SWEEP_MS);
  }
  double seconds = (now_ms() - start_ms) / 1e3;
  if (tls && !session) PEM_write_SSL_SESSION(session_file, SSL_get_session(clients->ssl)), fclose(session_file);
  printf("{\"live\":%d,\"seconds\":%.3f,\"retries\":%d,\"resumed\":%d,\"generatorBusy\":%.2f}\n", live, seconds, retries, resumed,
         (double)(clock() - start_cpu) / CLOCKS_PER_SEC / seconds);
  fflush(stdout);
  pause();
}

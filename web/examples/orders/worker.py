"""Reports the progress of a job with a plain PUBLISH. It needs no package, but any Redis client does the same."""

import json, os, socket, sys, time
from urllib.parse import unquote, urlparse

url = urlparse(os.environ["REDIS_URL"])
connection = socket.create_connection((url.hostname, url.port or 6379)).makefile("rwb")


def call(*words):
    connection.write(b"*%d\r\n" % len(words))
    for word in map(str.encode, words):
        connection.write(b"$%d\r\n%s\r\n" % (len(word), word))
    connection.flush()
    reply = connection.readline()
    if reply[:1] not in (b"+", b":"):
        sys.exit(reply.decode() or "the server closed the connection")


if url.password:
    call("AUTH", unquote(url.username or "default"), unquote(url.password))
for percent in range(0, 101, 10):
    call("PUBLISH", f"job:{sys.argv[1]}", json.dumps({"percent": percent}))
    time.sleep(0.2)

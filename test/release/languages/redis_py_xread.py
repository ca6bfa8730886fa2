"""One XREAD with Python's redis: redis_py_xread.py <port> <protocol> <position> <block ms>

Prints JSON: the entries, null after a timeout, or the text of the error.
"""

import json
import sys

import redis

port, protocol, position, block = sys.argv[1:]
# Releases before 5.0 have no such option, and speak RESP2.
options = {"protocol": int(protocol)} if redis.VERSION >= (5,) else {}
client = redis.Redis(host="127.0.0.1", port=int(port), decode_responses=True, **options)
try:
    reply = client.xread({"room:1": position}, count=2, block=int(block))
    streams = [(name, pages[0]) for name, pages in reply.items()] if isinstance(reply, dict) else reply
    result = [[name, at, fields["payload"]] for name, entries in streams for at, fields in entries] or None
except redis.ResponseError as error:
    result = str(error)
print(json.dumps(result))

import itertools
import json
import queue
import secrets
import threading
import time


def publish_stream(redis, channel, chunks):
    # This raises NOHISTORY if no history rule matches the channel.
    redis.xrevrange(channel, count=1)

    position = redis.execute_command("XPOSITION")
    if isinstance(position, bytes):
        position = position.decode()

    stream_id = secrets.token_hex(4)
    seq = itertools.count()

    # Holds each chunk as JSON text, and then a dict that ends the stream.
    pending = queue.Queue()

    def send(frame):
        redis.publish(channel, json.dumps({"id": stream_id, "seq": next(seq), **frame}))

    def read():
        ending = {"error": "The producer of the stream failed"}
        try:
            for chunk in chunks:
                if not writer.is_alive():
                    return
                pending.put(json.dumps(chunk, allow_nan=False))
            ending = {"end": True}
        finally:
            pending.put(ending)

    def next_batch():
        try:
            first = pending.get(timeout=5)
        except queue.Empty:
            # A frame without chunks is a heartbeat.
            return []
        return [first] + [pending.get() for _ in range(min(pending.qsize(), 500))]

    def write():
        ending = {}
        while not ending:
            batch = next_batch()
            if batch and isinstance(batch[-1], dict):
                ending = batch.pop()
            send({"chunks": [json.loads(text) for text in batch], **ending})
            time.sleep(0.04)

    send({"start": position})
    writer = threading.Thread(target=write)
    writer.start()
    threading.Thread(target=read).start()
    return {"channel": channel, "position": position}

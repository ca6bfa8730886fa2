import itertools, json, queue, secrets, threading, time

def publish_stream(redis, channel, chunks):
    redis.xrevrange(channel, count=1)  # raises NOHISTORY without a rule
    position = redis.execute_command("XPOSITION")
    position = position.decode() if isinstance(position, bytes) else position
    stream_id, seq, pending = secrets.token_hex(4), itertools.count(), queue.Queue()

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

    def write():
        ending = {}
        while not ending:
            try:
                batch = [pending.get(timeout=5)]
            except queue.Empty:
                batch = []  # a heartbeat
            batch += [pending.get() for _ in range(min(pending.qsize(), 500))]
            if batch and isinstance(batch[-1], dict):
                ending = batch.pop()
            send({"chunks": [json.loads(text) for text in batch], **ending})
            time.sleep(0.04)

    send({"start": position})
    writer = threading.Thread(target=write)
    writer.start()
    threading.Thread(target=read).start()
    return {"channel": channel, "position": position}

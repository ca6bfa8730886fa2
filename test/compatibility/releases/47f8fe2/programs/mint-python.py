import base64, hashlib, hmac, json, time

def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b'=')

secret = open('jwt-secret', 'rb').read().rstrip()
now = int(time.time())
claims = {
    'iss': 'respcast', 'aud': 'respcast', 'sub': '42', 'iat': now, 'exp': now + 900,
    'respcast': {'roles': ['member'], 'channels': ['room:7']},
}
signed = encode(b'{"alg":"HS256"}') + b'.' + encode(json.dumps(claims).encode())
signature = hmac.new(secret, signed, hashlib.sha256).digest()
print((signed + b'.' + encode(signature)).decode())

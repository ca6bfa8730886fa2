import os
import time

import requests
from celery import shared_task


@shared_task(
    autoretry_for=[requests.RequestException, KeyError],
    default_retry_delay=5,
    # Keep trying for longer than a token lasts.
    max_retries=200,
)
def recheck(user_id):
    response = requests.post(
        os.environ["RESPCAST_URL"] + "/api/recheck",
        json={"user": str(user_id), "beforeMs": int(time.time() * 1000), "live": True},
        auth=("backend", os.environ["RESPCAST_PASSWORD"]),
        timeout=20,
    )
    response.raise_for_status()

    # A proxy's login page has status 200 too, so require Respcast's answer.
    return response.json()["sessions"]

import os

import redis
from django.contrib.auth.signals import user_logged_out
from django.db import transaction
from django.db.models.signals import post_delete, post_save
from django.dispatch import receiver

from .models import Membership, Task
from .tasks import recheck

client = redis.from_url(os.environ["REDIS_URL"], socket_timeout=1)


@receiver([post_save, post_delete], sender=Task)
def task_changed(instance, **kwargs):
    channel = f"team:{instance.team_id}"
    transaction.on_commit(lambda: client.publish(channel, ""), robust=True)


@receiver([post_save, post_delete], sender=Membership)
def membership_changed(instance, **kwargs):
    transaction.on_commit(lambda: recheck.delay(instance.user_id), robust=True)


@receiver(user_logged_out)
def logged_out(user, **kwargs):
    if user:
        transaction.on_commit(lambda: recheck.delay(user.pk), robust=True)

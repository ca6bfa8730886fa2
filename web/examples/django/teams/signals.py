import os

import redis
from django.conf import settings
from django.contrib.auth.signals import user_logged_out
from django.db import transaction
from django.db.models.signals import post_delete, post_save, pre_delete, pre_save
from django.dispatch import receiver

from .models import Membership, Task
from .tasks import recheck

client = redis.from_url(os.environ["REDIS_URL"], socket_timeout=1)


def publish(channel):
    transaction.on_commit(lambda: client.publish(channel, ""), robust=True)


def access_changed(user_id):
    transaction.on_commit(lambda: recheck.delay(user_id), robust=True)


# A row can move to another team or user, which affects the previous one too.
@receiver([pre_save, pre_delete], sender=Task)
@receiver([pre_save, pre_delete], sender=Membership)
def remember_previous(sender, instance, using, **kwargs):
    stored = sender._base_manager.using(using).filter(pk=instance.pk).first()
    instance._previous = stored or instance


@receiver([post_save, post_delete], sender=Task)
def task_changed(instance, **kwargs):
    for team_id in {instance._previous.team_id, instance.team_id}:
        publish(f"team:{team_id}")


@receiver([post_save, post_delete], sender=Membership)
def membership_changed(instance, **kwargs):
    for user_id in {instance._previous.user_id, instance.user_id}:
        access_changed(user_id)


@receiver([post_save, post_delete], sender=settings.AUTH_USER_MODEL)
def user_changed(instance, update_fields=None, **kwargs):
    if update_fields != {"last_login"}:
        access_changed(instance.pk)


@receiver(user_logged_out)
def logged_out(user, **kwargs):
    if user:
        access_changed(user.pk)

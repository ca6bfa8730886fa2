from django.conf import settings
from django.db import models


class Team(models.Model):
    name = models.CharField(max_length=100)


class Membership(models.Model):
    team = models.ForeignKey(Team, models.CASCADE)
    user = models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE)
    is_owner = models.BooleanField(db_default=False)


class Task(models.Model):
    team = models.ForeignKey(Team, models.CASCADE)
    title = models.CharField(max_length=200)
    percent = models.IntegerField(default=0)

    class Meta:
        ordering = ["pk"]

from django.contrib.auth.hashers import make_password
from django.contrib.auth.models import User
from django.core.management.base import BaseCommand

from teams.models import Membership, Team


class Command(BaseCommand):
    help = "Creates two teams, the first with ann as owner and bob. A password is its name."

    def handle(self, **options):
        team = Team.objects.create(name="Kitchen")
        Team.objects.create(name="Garden")
        users = User.objects.bulk_create(
            User(username=name, password=make_password(name)) for name in ["ann", "bob"]
        )
        Membership.objects.bulk_create(
            Membership(team=team, user=u, is_owner=u.username == "ann") for u in users
        )

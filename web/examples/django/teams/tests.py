import jwt
from django.contrib.auth.models import User
from django.test import TestCase

from .models import Team


class TokenTest(TestCase):
    def test_grants_only_own_teams(self):
        user = User.objects.create_user("ann")
        own, other = Team.objects.create(), Team.objects.create()
        own.membership_set.create(user=user)
        self.client.force_login(user)

        wanted = {"channels": [f"team:{own.pk}", f"team:{other.pk}", "team:*"]}
        response = self.client.post("/token", wanted, "application/json")

        claims = jwt.decode(response.content, options={"verify_signature": False})
        self.assertEqual(claims["respcast"]["subscribe"], [f"team:{own.pk}"])

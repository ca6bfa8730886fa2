from django.contrib.auth.decorators import login_required
from django.core.exceptions import PermissionDenied
from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST

from .models import Team
from .work import work


def team_of(request, pk):
    if not request.user.is_authenticated:
        raise PermissionDenied
    return get_object_or_404(Team, pk=pk, membership__user=request.user)


def removable(request, team):
    """The members whom an owner may remove. None for any other user."""
    members = team.membership_set
    if members.filter(user=request.user, is_owner=True).exists():
        return members.filter(is_owner=False)
    return None


@login_required
def team(request, pk):
    team = team_of(request, pk)
    context = {"team": team, "removable": removable(request, team)}
    return render(request, "team.html", context)


def tasks(request, pk):
    team = team_of(request, pk)
    if request.method != "POST":
        return render(request, "tasks.html", {"team": team})
    task = team.task_set.create(title=request.POST["title"][:200])
    transaction.on_commit(lambda: work.delay(task.pk))
    return HttpResponse(status=204)


@require_POST
def remove(request, pk, user_id):
    members = removable(request, team_of(request, pk))
    if members is None:
        raise PermissionDenied
    members.filter(user_id=user_id).delete()
    return redirect("team", pk)

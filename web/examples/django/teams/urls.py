from django.contrib.auth.views import LoginView, LogoutView
from django.urls import path
from django.views.generic import RedirectView

from . import views
from .tokens import token

urlpatterns = [
    path("", RedirectView.as_view(url="/teams/1/")),
    path("login/", LoginView.as_view()),
    path("logout/", LogoutView.as_view()),
    path("token", token),
    path("teams/<int:pk>/", views.team, name="team"),
    path("teams/<int:pk>/tasks/", views.tasks, name="tasks"),
    path("teams/<int:pk>/remove/<int:user_id>/", views.remove, name="remove"),
]

import os

from celery import Celery

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "teams.settings")

app = Celery("teams", broker=os.environ["REDIS_URL"], include=["teams.work"])
app.autodiscover_tasks()

import time

from celery import shared_task

from .models import Task


@shared_task
def work(task_id):
    """Stands for a slow job. Each save reaches the team's pages."""
    task = Task.objects.get(pk=task_id)
    for task.percent in range(20, 101, 20):
        time.sleep(0.4)
        task.save(update_fields=["percent"])

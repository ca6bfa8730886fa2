<?php

namespace App\Jobs;

use App\Events\TaskChanged;
use App\Models\Task;

/** One step for each job, so that the only worker also sends the broadcasts. */
class Work implements \Illuminate\Contracts\Queue\ShouldQueue
{
    public function __construct(public int $id) {}

    public function handle(): void
    {
        usleep(400_000);
        $task = Task::find($this->id);
        $task->increment('percent', 20);
        broadcast(new TaskChanged($task->team_id));
        if ($task->percent < 100) dispatch(new Work($this->id));
    }
}

<?php

namespace App\Events;

use Illuminate\Broadcasting\{InteractsWithSockets, PrivateChannel};

class TaskChanged implements \Illuminate\Contracts\Broadcasting\ShouldBroadcast
{
    use InteractsWithSockets;

    public function __construct(public int $team) {}

    public function broadcastOn()
    {
        return new PrivateChannel("team.$this->team");
    }
}

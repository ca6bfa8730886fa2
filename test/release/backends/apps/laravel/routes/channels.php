<?php

Illuminate\Support\Facades\Broadcast::channel('team.{id}', fn ($user, $id) => $user->isIn($id));
Illuminate\Support\Facades\Broadcast::channel('room.{id}', fn ($user, $id) => $user->isIn($id) ? ['id' => $user->id] : null);

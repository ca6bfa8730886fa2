<?php

use App\Models\{Membership, Task};
use Illuminate\Support\Facades\{Broadcast, DB, Gate};

$isIn = fn ($user, $id) => Membership::of($user, $id)->exists();
Gate::define('view-team', $isIn);

Broadcast::channel('team.{id}', $isIn);
Broadcast::channel('room.{id}', fn ($user, $id) => $isIn($user, $id) ? ['id' => $user->id] : null);

// The ways to deny with an exception, and the failures.
Broadcast::channel('found.{id}', fn ($user, $id) => (bool) Membership::where('team_id', $id)->findOrFail($user->id));
Broadcast::channel('gate.{id}', fn ($user, $id) => Gate::authorize('view-team', $id)->allowed());
Broadcast::channel('abort.{id}', fn ($user, $id) => $isIn($user, $id) || abort(403));
Broadcast::channel('bound.{task}', fn ($user, Task $task) => true);
Broadcast::channel('broken', fn () => DB::table('missing')->exists());
Broadcast::channel('down', fn () => abort(503));
Broadcast::channel('slow', fn () => abort(408));
Broadcast::channel('limited', fn () => abort(429));

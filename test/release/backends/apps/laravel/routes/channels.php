<?php

Illuminate\Support\Facades\Broadcast::channel('team.{id}', fn ($user, $id) => $user->isIn($id));

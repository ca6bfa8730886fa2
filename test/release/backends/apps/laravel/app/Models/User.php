<?php

namespace App\Models;

class User extends \Illuminate\Foundation\Auth\User
{
    public function isIn($team): bool
    {
        return Membership::where(['user_id' => $this->id, 'team_id' => $team])->exists();
    }
}

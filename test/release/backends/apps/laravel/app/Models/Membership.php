<?php

namespace App\Models;

class Membership extends \Illuminate\Database\Eloquent\Model
{
    public $timestamps = false;
    protected $guarded = [];

    public static function of($user, $team)
    {
        return static::where(['user_id' => $user->id, 'team_id' => $team]);
    }
}

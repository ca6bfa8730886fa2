<?php

use Illuminate\Support\Facades\{DB, Schema};

return new class extends Illuminate\Database\Migrations\Migration
{
    public function up(): void
    {
        Schema::create('memberships', function ($table) {
            $table->id();
            $table->integer('team_id');
            $table->integer('user_id');
        });
        Schema::create('tasks', function ($table) {
            $table->id();
            $table->integer('team_id');
            $table->string('title');
            $table->integer('percent')->default(0);
        });
        foreach (['ann', 'bob'] as $name) {
            $user = App\Models\User::create(['name' => $name, 'email' => "$name@example.com", 'password' => $name]);
            DB::table('memberships')->insert(['team_id' => 1, 'user_id' => $user->id]);
        }
    }
};

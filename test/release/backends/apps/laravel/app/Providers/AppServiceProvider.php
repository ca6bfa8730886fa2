<?php

namespace App\Providers;

use App\Jobs\Recheck;
use App\Models\Membership;
use Illuminate\Auth\Events\Logout;
use Illuminate\Support\Facades\{Event, Route};

class AppServiceProvider extends \Illuminate\Support\ServiceProvider
{
    public function boot(): void
    {
        Route::middleware('web')->group(base_path('routes/web.php'));
        require base_path('routes/channels.php');
        GUIDE
    }
}

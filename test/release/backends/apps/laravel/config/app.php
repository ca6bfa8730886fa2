<?php

// The other settings are here too, with the values of a new project that uses Redis.
$redis = ['url' => env('REDIS_URL')];
$config = app('config');
$config->set([
    'auth' => [
        'defaults' => ['guard' => 'web'],
        'guards' => ['web' => ['driver' => 'session', 'provider' => 'users']],
        'providers' => ['users' => ['driver' => 'eloquent', 'model' => App\Models\User::class]],
    ],
    'broadcasting' => [
        'default' => env('BROADCAST_CONNECTION', 'redis'),
        'connections' => [
            'redis' => ['driver' => 'redis', 'connection' => 'default'],
            'log' => ['driver' => 'log'],
            'null' => ['driver' => 'null'],
        ],
    ],
    'cache' => ['default' => 'redis', 'stores' => ['redis' => ['driver' => 'redis']]],
    'database' => [
        'default' => 'sqlite',
        'connections' => ['sqlite' => ['driver' => 'sqlite', 'database' => base_path('db.sqlite3')]],
        'redis' => ['client' => 'phpredis', 'options' => ['prefix' => 'laravel_database_'], 'default' => $redis],
    ],
    'logging' => ['default' => 'log', 'channels' => ['log' => ['driver' => 'errorlog']]],
    'queue' => [
        'default' => 'redis',
        'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default']],
        'failed' => ['driver' => 'null'],
    ],
    'session' => [
        'driver' => 'file', 'files' => storage_path(), 'cookie' => 'session', 'lifetime' => 120, 'lottery' => [0, 1],
        'path' => '/', 'domain' => null, 'secure' => false, 'expire_on_close' => false, 'encrypt' => false,
    ],
    'view' => ['paths' => [resource_path('views')], 'compiled' => storage_path()],
]);

$providers = ['Auth', 'Broadcasting\\Broadcast', 'Bus', 'Cache', 'Cookie', 'Database', 'Encryption', 'Filesystem',
    'Foundation\\Providers\\ConsoleSupport', 'Foundation\\Providers\\Foundation', 'Hashing\\Hash', 'Pipeline', 'Queue',
    'Redis', 'Session', 'Translation', 'Validation', 'View'];

return [
    'env' => 'production',
    'debug' => false,
    'key' => str_repeat('k', 32),
    'cipher' => 'AES-256-CBC',
    'locale' => 'en',
    'fallback_locale' => 'en',
    'providers' => [
        ...array_map(fn ($name) => 'Illuminate\\'.(str_contains($name, '\\') ? $name : "$name\\$name").'ServiceProvider', $providers),
        App\Providers\AppServiceProvider::class,
    ],
];

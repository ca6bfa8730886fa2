<?php

$app = require __DIR__.'/../bootstrap/app.php';
$kernel = $app->make(Illuminate\Contracts\Http\Kernel::class);
$kernel->terminate($request = Illuminate\Http\Request::capture(), $kernel->handle($request)->send());

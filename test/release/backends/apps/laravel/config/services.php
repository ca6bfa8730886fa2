<?php

return [
    GUIDE
];

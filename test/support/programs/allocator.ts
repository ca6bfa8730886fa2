/** The environment by which the image and the units of deploy/ run the server on jemalloc. */
export const JEMALLOC = {
  LD_PRELOAD: 'libjemalloc.so.2',
  MALLOC_CONF: 'background_thread:true,dirty_decay_ms:1000',
}

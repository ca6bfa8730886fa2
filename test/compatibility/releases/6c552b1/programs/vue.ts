import { createApp } from 'vue'
import { respcast } from 'respcast/vue'

createApp(App).use(respcast(client)).mount('#app')

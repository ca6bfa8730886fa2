import {
  camelize,
  defineComponent,
  h,
  onActivated,
  onBeforeMount,
  onBeforeUpdate,
  onDeactivated,
  onUnmounted,
  provide,
} from 'vue'
import type { InjectionKey } from 'vue'
import type { AnyClient } from '../store/channel-store.ts'
import type { SessionOptions } from '../store/session-options.ts'
import { Session } from '../store/index.ts'

export const CLIENT: InjectionKey<AnyClient> = Symbol('respcast')

/** Lives as long as one session. A server runs none of its hooks. */
const Scope = /* @__PURE__ */ defineComponent(
  (props: { session: Session; options: SessionOptions }, { slots }) => {
    const { session } = props
    let isCached = false
    const apply = (): void => {
      session.update(props.options)
      if (isCached) session.pause()
      else session.resume()
    }
    const cache = (value: boolean) => (): void => {
      isCached = value
      apply()
    }
    provide(CLIENT, session.client)
    onBeforeMount(apply)
    onBeforeUpdate(apply)
    onActivated(cache(false))
    onDeactivated(cache(true))
    onUnmounted(() => session.close())
    return () => slots['default']?.()
  },
  { props: ['session', 'options'] },
)

/**
 * Gives the components within a client for the signed-in user. When that user leaves, it closes the client and remounts them.
 *
 * @example
 * <RespcastProvider url="/respcast" authorize="/api/token" :user="user?.id ?? null">
 */
export const RespcastProvider: new () => { $props: SessionOptions } =
  /* @__PURE__ */ defineComponent({
    name: 'RespcastProvider',
    inheritAttrs: false,
    setup(_props, { attrs, slots }) {
      let session: Session | undefined
      let key = 0
      return () => {
        const options = optionsOf(attrs)
        if (!session?.fits(options)) {
          session = new Session(options, session)
          key++
        }
        return h(Scope, { session, options, key }, slots)
      }
    },
  }) as never

/** Attributes, because declared props would repeat the options of `connect`, and hide that `user` is missing. */
function optionsOf(attrs: Record<string, unknown>): SessionOptions {
  const entries = Object.entries(attrs).map(([name, value]) => {
    const isFlag = value === '' && !['url', 'token', 'authorize', 'user'].includes(name)
    return [camelize(name), isFlag || value]
  })
  return Object.fromEntries(entries) as SessionOptions
}

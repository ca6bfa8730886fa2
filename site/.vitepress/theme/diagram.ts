import { useData } from 'vitepress'
import { defineComponent, h, onMounted, ref, watch } from 'vue'

/** A wide diagram shrinks to this share of its size, and then scrolls, so that its labels stay legible. */
const MIN_SCALE = 0.55

let drawn = 0

/** Draws a Mermaid diagram in the current color scheme. `source` is URI-encoded. */
export const MermaidDiagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const { isDark } = useData()
    const frame = ref<HTMLElement>()

    async function draw(): Promise<void> {
      const { default: mermaid } = await import('mermaid')
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      const { svg } = await mermaid.render(`diagram-${drawn++}`, decodeURIComponent(props.source))
      if (!frame.value) return
      frame.value.innerHTML = svg
      const image = frame.value.querySelector('svg')
      if (image) image.style.minWidth = `${image.viewBox.baseVal.width * MIN_SCALE}px`
    }

    onMounted(() => watch([isDark, () => props.source], draw, { immediate: true }))
    return () => h('div', { ref: frame, class: 'diagram' })
  },
})

export function moderate({ payload }) {
  const { text } = JSON.parse(payload)
  if (text.includes('://')) return { reject: 'Links are not allowed' }

  const polite = text.replaceAll('turnip', '***')
  return { payload: JSON.stringify({ text: polite }) }
}

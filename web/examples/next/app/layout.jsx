import { Live } from './live.jsx'
import styles from './layout.module.css'

export const metadata = { title: 'Poll', icons: 'data:,' }

export default function Layout({ children }) {
  return (
    <html lang="en" className={styles.page}>
      <body>
        <Live>{children}</Live>
      </body>
    </html>
  )
}

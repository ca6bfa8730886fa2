import { useState } from 'react'
import { useChannel, usePresence } from 'respcast/react'
import { request } from '../../common/page/request.ts'
import { useAction } from '../../common/page/use-action.ts'
import { useOrders } from './use-orders.ts'

export function Orders({ org, user }: { org: string; user: string }) {
  const [page, setPage] = useState(1)
  const [opened, setOpened] = useState<number>()
  const [job, setJob] = useState<string>()
  const { data, error, failure, isLive } = useOrders(org, page)
  const action = useAction()
  if (error) return <main role="alert">{error}</main>

  function post(path: string, body?: object, onDone?: (id: string) => void) {
    void action.run(path, async (key) => {
      const [url, headers] = [`/api/orgs/${org}/${path}`, { 'Idempotency-Key': key }]
      const { id } = await request<{ id: string }>('POST', url, headers, body)
      onDone?.(id)
    })
  }

  const { rows = [], pages, owner, members } = data ?? {}
  const hasBob = members?.includes('bob')
  const problem = action.problem ?? failure
  return (
    <main>
      <nav>
        <button onClick={() => post('orders')}>New order</button>
        <button onClick={() => post('exports', {}, setJob)}>Export</button>
        {user === owner && (
          <button onClick={() => post('members/bob', { isMember: !hasBob })}>
            {hasBob ? 'Remove Bob' : 'Invite Bob'}
          </button>
        )}
        <span role="status" className={isLive ? 'live' : undefined}>
          {isLive ? 'Live' : 'Connecting…'}
        </span>
      </nav>
      {problem && <p role="alert">{problem}</p>}
      <table className={isLive ? undefined : 'stale'}>
        <thead>
          <tr>
            <th>Order</th>
            <th>Total</th>
            <th>Status</th>
            <th>Actions</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((order) => (
            <tr key={order.id}>
              <td>{order.id}</td>
              <td>${order.total}</td>
              <td className={order.status}>{order.status}</td>
              <td>
                <button onClick={() => setOpened(order.id)}>View</button>
                {order.status === 'open' && (
                  <button onClick={() => post(`orders/${order.id}/payment`)}>Pay</button>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <nav>
        <button data-repeats disabled={page === 1} onClick={() => setPage(page - 1)}>
          Previous
        </button>
        Page {page} {pages ? `of ${pages}` : ''}
        <button data-repeats disabled={page >= (pages ?? 0)} onClick={() => setPage(page + 1)}>
          Next
        </button>
      </nav>
      {opened !== undefined && <Viewers id={opened} />}
      {job !== undefined && <Progress id={job} />}
    </main>
  )
}

function Viewers({ id }: { id: number }) {
  const { status, subjects } = usePresence(`order:${id}`, { join: true })
  return (
    <p>
      Viewing order {id}: {status === 'live' ? subjects.toSorted().join(', ') : '…'}
    </p>
  )
}

function Progress({ id }: { id: string }) {
  // The worker may have started before this page subscribed, so it begins with the last message.
  const last = useChannel(`job:${id}`, { from: { last: 1 } }).value?.data ?? { percent: 0 }
  if ('hasFailed' in last) return <p role="alert">The export failed. Try again.</p>

  const { percent } = last
  return (
    <label>
      Export: {percent}% <progress value={percent} max={100} />
    </label>
  )
}

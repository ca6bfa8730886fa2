import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { useChannel, usePresence } from 'respcast/react'
import { api } from './api.ts'
import { useOrders } from './use-orders.ts'

export function Orders({ org, user }: { org: string; user: string }) {
  const [page, setPage] = useState(1)
  const [opened, setOpened] = useState<number>()
  const [job, setJob] = useState<string>()
  const { rows, pages, error, failure, isLive } = useOrders(org, page)
  const action = useMutation({
    mutationFn: ([path, body = {}]: [string, object?]) =>
      api<{ id: string }>(`orgs/${org}/${path}`, body),
  })
  if (error) return <main role="alert">{error}</main>

  const problem = action.error ?? failure
  return (
    <main>
      <nav>
        <button onClick={() => action.mutate(['orders'])}>New order</button>
        <button onClick={() => action.mutate(['exports'], { onSuccess: ({ id }) => setJob(id) })}>
          Export
        </button>
        {user === 'ann' && (
          <>
            <button onClick={() => action.mutate(['members/bob', { isMember: false }])}>
              Remove Bob
            </button>
            <button onClick={() => action.mutate(['members/bob', { isMember: true }])}>
              Invite Bob
            </button>
          </>
        )}
        <span role="status" className={isLive ? 'live' : undefined}>
          {isLive ? 'Live' : 'Connecting…'}
        </span>
      </nav>
      {problem && <p role="alert">{problem.message}</p>}
      <table>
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
                  <button onClick={() => action.mutate([`orders/${order.id}/payment`])}>Pay</button>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <nav>
        <button disabled={page === 1} onClick={() => setPage(page - 1)}>
          Previous
        </button>
        Page {page} {pages ? `of ${pages}` : ''}
        <button disabled={page >= (pages ?? 0)} onClick={() => setPage(page + 1)}>
          Next
        </button>
      </nav>
      {opened !== undefined && <Viewers id={opened} />}
      {job !== undefined && <Progress id={job} />}
    </main>
  )
}

function Viewers({ id }: { id: number }) {
  const { subjects } = usePresence(`order:${id}`, { join: true })
  return (
    <p>
      Viewing order {id}: {subjects.toSorted().join(', ')}
    </p>
  )
}

function Progress({ id }: { id: string }) {
  // The worker may have started before this page subscribed, so it begins with the last message.
  const percent = useChannel(`job:${id}`, { from: { last: 1 } }).value?.data.percent ?? 0
  return (
    <label>
      Export: {percent}% <progress value={percent} max={100} />
    </label>
  )
}

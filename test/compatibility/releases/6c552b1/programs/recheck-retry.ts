async function recheck(user: string): Promise<void> {
  try {
    await respcast.recheck(user)
  } catch (error) {
    if (!(error as { retry?: boolean }).retry) throw error

    await new Promise((resolve) => setTimeout(resolve, 5000))
    await recheck(user)
  }
}

team, = Team.create!([{}, {}])
users = %w[ann bob].map { |name| User.create!(email_address: "#{name}@example.com", password: name) }
# Without the callback, which would queue a recheck.
Membership.insert_all(users.map { |user| { team_id: team.id, user_id: user.id } })

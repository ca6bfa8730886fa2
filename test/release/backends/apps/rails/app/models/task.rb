class Task < ApplicationRecord
  belongs_to :team
  after_create_commit { broadcast_append_to "team:#{team_id}" }
  after_update_commit { broadcast_replace_to "team:#{team_id}" }
end

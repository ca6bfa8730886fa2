class Task < ApplicationRecord
  belongs_to :team
  after_create_commit { broadcast "append", "tasks" }
  after_update_commit { broadcast "replace", "task_#{id}" }

  private

  # As `broadcast_append_to` of turbo-rails does.
  def broadcast(action, target)
    html = ApplicationController.render(self)
    ActionCable.server.broadcast(
      "team:#{team_id}",
      %(<turbo-stream action="#{action}" target="#{target}"><template>#{html}</template></turbo-stream>)
    )
  end
end

class CreateTeams < ActiveRecord::Migration[8.0]
  def change
    create_table :teams
    create_table(:memberships) { |t| t.references :team, :user }
    create_table :tasks do |t|
      t.references :team
      t.string :title
      t.integer :percent, default: 0
    end
  end
end

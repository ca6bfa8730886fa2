class Team < ApplicationRecord
  has_many :memberships
  has_many :tasks
end

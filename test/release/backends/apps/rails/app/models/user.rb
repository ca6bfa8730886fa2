has_many :memberships
has_many :teams, through: :memberships

# Prints what Active Record finds out about a database and reads from it: rails.rb URL
require "active_record"

ActiveRecord::Base.establish_connection(ARGV[0])

class User < ActiveRecord::Base
  self.table_name = "User"
  has_many :orders
end

class Order < ActiveRecord::Base
  belongs_to :user
end

class SalesOrder < ActiveRecord::Base
  self.table_name = "sales.orders"
end

def show
  puts yield.to_json
end

connection = ActiveRecord::Base.connection
show { [connection.tables.sort, connection.views, connection.indexes("orders"), connection.foreign_keys("orders")] }
[User, Order, SalesOrder].each do |model|
  show { [model.primary_key, model.columns.map { |it| [it.name, it.type, it.sql_type, it.null, it.default] }] }
  show { model.order(:id).map { |row| row.attributes.inspect } }
end

show { [User.find(2).isBanned, User.exists?(email: "nobody"), Order.last.id, Order.find_each(batch_size: 2).map(&:id)] }
show { Order.where(state: %w[paid new]).order(state: :desc).pluck(:id, :state) }
show { Order.where(digest: "\x00\xff".b).ids }
show { Order.where(placed_at: Time.utc(2024, 7, 1)...Time.utc(2024, 7, 1, 12)).ids }
show { Order.joins(:user).where(User: { role: "ADMIN" }).group(:state).order(:state).sum(:total) }
show { User.eager_load(:orders).order(:id).limit(2).map { |user| user.orders.map(&:id).sort } }
show { User.where("prefs @> ?", { tags: ["a"] }.to_json).ids }
show { Order.group("DATE(placed_at)").order(Arel.sql("1, 2")).count }
show { Order.transaction(isolation: :repeatable_read) { [Order.distinct.count(:user_id), Order.maximum(:placed_at)] } }

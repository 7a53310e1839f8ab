"""What people see: cards, graphs and pictures, and the words on them."""

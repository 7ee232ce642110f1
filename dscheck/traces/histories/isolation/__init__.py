"""Checks transaction isolation levels with dependency graphs (Adya 1999; Kingsbury & Alvaro, *Elle*, 2020)."""

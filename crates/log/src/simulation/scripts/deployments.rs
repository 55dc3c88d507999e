//! Scripts about deployments.

//! Scripts about membership.

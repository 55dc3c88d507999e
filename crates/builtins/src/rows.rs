//! The macro that turns rows into an enum of operations with their signatures.

macro_rules! table {
    (
        #[doc = $all_doc:literal]
        enum $all:ident;
        #[doc = $owners_doc:literal]
        enum $owners:ident;
        $(
            $(#[doc = $doc:literal])+
            $owner:ident($group:ident) on $receiver:expr => {
                $($op:ident $name:literal ($($parameter:expr),*) -> $result:expr, [$($bound:expr),*], [$($effect:ident),*];)*
            }
        )*
    ) => {
        #[doc = $all_doc]
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum $all {
            $($(#[doc = $doc])+ $owner($group),)*
        }

        #[doc = $owners_doc]
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum $owners {
            $($(#[doc = $doc])+ $owner,)*
        }

        $(
            $(#[doc = $doc])+
            #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
            pub enum $group {
                $(#[doc = concat!("`", $name, "`")] $op,)*
            }

            impl From<$group> for $all {
                fn from(op: $group) -> $all {
                    $all::$owner(op)
                }
            }
        )*

        impl $all {
            /// Every operation.
            pub const ALL: &[$all] = &[$($($all::$owner($group::$op),)*)*];

            /// The operation of `owner` with this name.
            pub fn find(owner: $owners, name: &str) -> Option<$all> {
                $all::ALL.iter().copied().find(|op| op.owner() == owner && op.name() == name)
            }

            /// The free or associated function with this name.
            pub fn function(name: &str) -> Option<$all> {
                $all::ALL.iter().copied().find(|op| op.signature().receiver.is_none() && op.name() == name)
            }

            /// The name in Rust: `len`, `Set::new`.
            pub const fn name(self) -> &'static str {
                self.signature().name
            }

            /// What the operation itself reads or does, apart from its arguments.
            pub const fn effects(self) -> Effects {
                self.signature().effects
            }

            /// The group of the operation.
            pub const fn owner(self) -> $owners {
                match self {
                    $($all::$owner(_) => $owners::$owner,)*
                }
            }

            /// The row of the operation.
            pub const fn signature(self) -> &'static Signature {
                match self {
                    $($($all::$owner($group::$op) => &const {
                        Signature {
                            name: $name,
                            receiver: $receiver,
                            parameters: &[$($parameter),*],
                            result: $result,
                            bounds: &[$($bound),*],
                            effects: Effects::NONE$(.union(Effects::$effect))*,
                        }
                    },)*)*
                }
            }
        }
    };
}

//! The visitor of `syn`, compiled once.
//!
//! `syn` instantiates its walk of the whole syntax tree for each type of visitor. This module has
//! the same trait and functions, but walks through a trait object. For example, a `visit_expr` calls
//! [`visit_expr`] to go on to the parts of the expression.
//!
//! To visit another kind of node, add it to the list.

/// Implemented by every visitor, so that the default methods can pass it on.
pub trait AsVisitor<'ast> {
    /// The visitor as a trait object.
    fn as_visitor(&mut self) -> &mut dyn Visit<'ast>;
}

impl<'ast, V: Visit<'ast>> AsVisitor<'ast> for V {
    fn as_visitor(&mut self) -> &mut dyn Visit<'ast> {
        self
    }
}

/// The only visitor that `syn` sees.
struct Adapter<'a, 'ast>(&'a mut dyn Visit<'ast>);

macro_rules! nodes {
    ($($method:ident($node:ident),)*) => {
        /// Like [`syn::visit::Visit`].
        pub trait Visit<'ast>: AsVisitor<'ast> {
            $(
                /// Visits a node. By default, that visits its parts.
                fn $method(&mut self, node: &'ast syn::$node) {
                    $method(self.as_visitor(), node);
                }
            )*
        }

        impl<'ast> syn::visit::Visit<'ast> for Adapter<'_, 'ast> {
            $(
                fn $method(&mut self, node: &'ast syn::$node) {
                    self.0.$method(node);
                }
            )*
        }

        $(
            /// Visits the parts of a node.
            #[inline(never)]
            pub fn $method<'ast>(visitor: &mut dyn Visit<'ast>, node: &'ast syn::$node) {
                syn::visit::$method(&mut Adapter(visitor), node);
            }
        )*
    };
}

nodes! {
    visit_arm(Arm),
    visit_attribute(Attribute),
    visit_block(Block),
    visit_derive_input(DeriveInput),
    visit_expr(Expr),
    visit_expr_call(ExprCall),
    visit_expr_if(ExprIf),
    visit_expr_match(ExprMatch),
    visit_expr_struct(ExprStruct),
    visit_file(File),
    visit_generics(Generics),
    visit_ident(Ident),
    visit_impl_item_const(ImplItemConst),
    visit_impl_item_fn(ImplItemFn),
    visit_item(Item),
    visit_item_fn(ItemFn),
    visit_item_impl(ItemImpl),
    visit_item_mod(ItemMod),
    visit_item_struct(ItemStruct),
    visit_item_trait(ItemTrait),
    visit_lit_int(LitInt),
    visit_local(Local),
    visit_macro(Macro),
    visit_member(Member),
    visit_meta_list(MetaList),
    visit_pat(Pat),
    visit_pat_ident(PatIdent),
    visit_pat_or(PatOr),
    visit_pat_struct(PatStruct),
    visit_pat_type(PatType),
    visit_path(Path),
    visit_path_arguments(PathArguments),
    visit_return_type(ReturnType),
    visit_stmt(Stmt),
    visit_trait_bound(TraitBound),
    visit_trait_item_const(TraitItemConst),
    visit_trait_item_fn(TraitItemFn),
    visit_type(Type),
    visit_type_param(TypeParam),
    visit_type_path(TypePath),
    visit_type_reference(TypeReference),
    visit_use_tree(UseTree),
    visit_variant(Variant),
}

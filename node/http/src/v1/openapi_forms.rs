//! Rewrites derived schemas into the forms that client generators understand.

use utoipa::openapi::path::Operation;
use utoipa::openapi::schema::{AdditionalProperties, ArrayItems};
use utoipa::openapi::{Content, KnownFormat, RefOr, Schema, SchemaFormat};

/// Gives each tuple in `schema` a fixed length in place of `"items": false`. Both forms accept the
/// same values, but generators such as openapi-python-client refuse a document with the latter.
pub(super) fn bound_tuples(schema: &mut RefOr<Schema>) {
    let RefOr::T(schema) = schema else { return };
    match schema {
        Schema::Array(array) => match &mut array.items {
            ArrayItems::RefOrSchema(items) => bound_tuples(items),
            ArrayItems::False => {
                array.min_items = Some(array.prefix_items.len());
                array.max_items = array.min_items;
                // Generators that do not know `prefixItems` take the elements' type from `items`.
                let first = array.prefix_items.first().cloned().unwrap_or_default();
                array.items = ArrayItems::RefOrSchema(Box::new(RefOr::T(first)));
            }
        },
        Schema::Object(object) => {
            object.properties.values_mut().for_each(bound_tuples);
            if let Some(AdditionalProperties::RefOr(values)) =
                object.additional_properties.as_deref_mut()
            {
                bound_tuples(values);
            }
        }
        Schema::OneOf(choice) => choice.items.iter_mut().for_each(bound_tuples),
        Schema::AllOf(parts) => parts.items.iter_mut().for_each(bound_tuples),
        _ => {}
    }
}

/// Marks the bodies of uploads and downloads as binary. A generated client would otherwise treat
/// them as text, which damages an archive.
pub(super) fn mark_binary_bodies(operation: &mut Operation) {
    const BYTES: &str = "application/octet-stream";
    let mark = |content: Option<&mut RefOr<Content>>| {
        if let Some(RefOr::T(content)) = content
            && let Some(RefOr::T(Schema::Object(body))) = &mut content.schema
        {
            body.format = Some(SchemaFormat::KnownFormat(KnownFormat::Binary));
        }
    };

    if let Some(RefOr::T(request)) = &mut operation.request_body {
        mark(request.content.get_mut(BYTES));
    }
    for response in operation.responses.responses.values_mut() {
        if let RefOr::T(response) = response {
            mark(response.content.get_mut(BYTES));
        }
    }
}

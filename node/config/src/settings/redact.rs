//! Hides credentials in the values of settings.

use ganglion_base::text;

use super::Setting;

impl Setting {
    /// The values of this setting as they may be shown: without credentials in URLs and commands.
    #[must_use]
    pub fn redact(&self, values: &[String]) -> Vec<String> {
        let redact: fn(&String) -> String = match self.field.unit {
            _ if self.field.key == "worker_command" => return text::redact_command(values),
            "URL" | "URLs" => |url| text::redact_url(url),
            _ => |value| text::redact_urls(value).into_owned(),
        };
        values.iter().map(redact).collect()
    }
}

//! A file that the importer has read.

use retryscope_core::model::Text;
use retryscope_core::trace::Trace;

#[derive(Debug)]
pub(super) struct SourceFile {
    pub name: Text,
    pub record: Option<Trace>,
}

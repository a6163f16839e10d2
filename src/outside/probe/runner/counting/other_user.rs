//! Counts effects with the credentials of `--other-user`, because a service may show each user only their own.
//!
//! For example, Bob sees 4 orders before his request, which is the *baseline*, and 5 after it. His request has then
//! taken effect, even if the main user's count has not moved.

use crate::probe::runner::Runner;
use crate::probe::target::CountSource;

impl Runner<'_> {
    pub(in crate::probe) async fn reset_other_users_baseline(&mut self) {
        self.meter.other_users_baseline = self.count_as_other_user().await;
    }

    /// `None` if either count is unavailable, or if the count fell.
    pub(in crate::probe) async fn other_users_increase_since_baseline(&self) -> Option<u64> {
        let count = self.count_as_other_user().await?;
        count.checked_sub(self.meter.other_users_baseline?)
    }

    /// `None` if the count fails, or if it is not a request with the main user's credentials.
    async fn count_as_other_user(&self) -> Option<u64> {
        let Some(CountSource::HttpOrCommand(counter)) = &self.target.count_source else { return None };
        let is_http_request = self.target.options.count.is_some();
        let has_separate_headers = !self.target.options.count_headers.is_empty();
        if !is_http_request || has_separate_headers {
            return None;
        }
        counter.count_as(&self.target.other_user_headers).await.ok()
    }
}

//! GET requests. Reading a charge or a payment intent is a lookup of the run, so it can lag, fail or be lost.

use hyper::Method;
use retryscope_core::model::json::quote;
use retryscope_core::sim::live::{Charge, Newest, Query};
use retryscope_core::trace::ChargeId;
use serde_json::{Value, json};

use super::account::Table;
use super::error::StripeError;
use super::params::Params;
use super::payments::CONFIRMED_ON_CREATION;
use super::{Stripe, objects};
use crate::http::ApiError;
use crate::lab::engine::charge_id;
use crate::lab::mock::api;

const DEFAULT_LIMIT: usize = 10;

/// The result of a lookup.
struct Matches {
    count: usize,
    first: Vec<Charge>,
}

/// The paging parameters of a list request.
struct Page<'a> {
    resource: &'a str,
    limit: usize,
    after: Option<&'a str>,
}

impl<'a> Page<'a> {
    /// Refuses other filters than `filters`: ignoring one would return the wrong objects.
    fn parse(resource: &'a str, params: &'a Params, filters: &[&str]) -> Result<Self, StripeError> {
        params.allow_only(&[filters, &["limit", "starting_after"]].concat())?;
        let limit = api::page_size(params.text("limit"), DEFAULT_LIMIT)?;
        Ok(Self { resource, limit, after: params.text("starting_after") })
    }

    fn charge_cursor(&self) -> Result<Option<ChargeId>, ApiError> {
        let unknown = |id| ApiError::param("starting_after", format!("No such object: {}.", quote(id)));
        self.after.map(|id| charge_id(id).ok_or_else(|| unknown(id))).transpose()
    }

    /// `count` is the number of objects from the cursor on.
    fn render(&self, count: usize, newest_first: impl Iterator<Item = Value>) -> Value {
        let data: Value = newest_first.take(self.limit).collect();
        json!({ "object": "list", "url": format!("/v1/{}", self.resource), "has_more": count > self.limit, "data": data })
    }
}

impl Stripe {
    pub(super) async fn read(&self, path: &[&str], params: &Params) -> Result<Value, StripeError> {
        match *path {
            ["charges"] => self.list_charges(params).await,
            ["charges", id] => self.retrieve_charge(id).await,
            ["payment_intents"] => self.list_intents(params).await,
            ["payment_intents", id] => self.retrieve_intent(id).await,
            [name @ "customers"] => list(name, &self.account().customers, params, &["email"]),
            ["customers", id] => self.account().customers.get(id).cloned(),
            [name @ "payment_methods"] => list(name, &self.account().payment_methods, params, &["customer", "type"]),
            ["payment_methods", id] => self.account().payment_methods.get(id).cloned(),
            [name @ "refunds"] => list(name, &self.account().refunds, params, &["charge", "payment_intent"]),
            ["refunds", id] => self.account().refunds.get(id).cloned(),
            _ => Err(StripeError::unknown_url(&Method::GET, path)),
        }
    }

    async fn look_up(&self, query: Query) -> Result<Matches, StripeError> {
        let result = self.engine.lookup(query).await?.ok_or(StripeError::ConnectionReset)?;
        let (count, first) = result.ok_or_else(|| StripeError::Service(ApiError::lookup_failed()))?;
        Ok(Matches { count, first })
    }

    async fn retrieve_charge(&self, id: &str) -> Result<Value, StripeError> {
        let not_found = || StripeError::not_found("charge", id);
        let query = Query::Charge(charge_id(id).ok_or_else(not_found)?);
        let charge = self.look_up(query).await?.first.pop().ok_or_else(not_found)?;
        let account = self.account();
        Ok(account.render_charge(&charge, account.settlement(&charge)))
    }

    async fn retrieve_intent(&self, id: &str) -> Result<Value, StripeError> {
        // An unpaid intent is looked up too, by an id beyond any ledger, so that lookup faults apply to it.
        let charge = self.account().intent_charge(id).map_or(ChargeId::from_index(u32::MAX - 1), |charge| charge.id);
        let is_visible = self.look_up(Query::Charge(charge)).await?.count > 0;
        let account = self.account();
        if is_visible { account.intent(id) } else { account.intents.get(id).map(objects::unpaid_intent) }
    }

    async fn list_charges(&self, params: &Params) -> Result<Value, StripeError> {
        let page = Page::parse("charges", params, &["customer"])?;
        let customer = params.text("customer").map(str::to_owned);
        let found =
            self.look_up(Query::Newest(Newest { customer, object: None, after: page.charge_cursor()? })).await?;
        let account = self.account();
        let charges = found.first.iter().map(|charge| account.render_charge(charge, account.settlement(charge)));
        Ok(page.render(found.count, charges))
    }

    /// Merges the account's intents with those that exist only in the ledger.
    async fn list_intents(&self, params: &Params) -> Result<Value, StripeError> {
        let page = Page::parse("payment_intents", params, &["customer"])?;
        let customer = params.text("customer");
        let cursor = self.intent_cursor(&page)?;
        let after = cursor.map(|cursor| cursor.charge);
        let query = Newest { customer: customer.map(str::to_owned), object: Some(CONFIRMED_ON_CREATION), after };
        let found = self.look_up(Query::Newest(query)).await?;
        let account = self.account();
        let mut ids = Vec::new();
        for (index, intent) in account.intents.rows.iter().enumerate() {
            let position = Position { charge: intent.next_charge, index };
            let matches = customer.is_none() || intent.params.text("customer") == customer;
            if matches && cursor.is_none_or(|cursor| position < cursor) {
                ids.push((position, intent.id.clone()));
            }
        }
        let count = ids.len() + found.count;
        ids.extend(
            found.first.iter().filter_map(|charge| Some((Position::of(charge.id), objects::intent_id(charge)?))),
        );
        ids.sort_unstable();
        Ok(page.render(count, ids.iter().rev().filter_map(|(_, id)| account.intent(id).ok())))
    }

    fn intent_cursor(&self, page: &Page<'_>) -> Result<Option<Position>, ApiError> {
        let intents = &self.account().intents;
        match page.after.and_then(|id| intents.index(id).ok()) {
            Some(index) => Ok(Some(Position { charge: intents.rows[index].next_charge, index })),
            None => Ok(page.charge_cursor()?.map(Position::of)),
        }
    }
}

/// The creation order of payment intents.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    charge: ChargeId,
    index: usize,
}

impl Position {
    /// The position of an intent that exists only as a charge. `ch_3` sorts after every stored intent that was created
    /// between `ch_2` and `ch_3`.
    const fn of(charge: ChargeId) -> Self {
        Self { charge, index: usize::MAX }
    }
}

fn list(resource: &str, table: &Table<Value>, params: &Params, filters: &[&str]) -> Result<Value, StripeError> {
    let page = Page::parse(resource, params, filters)?;
    let end = page.after.map_or(Ok(table.rows.len()), |id| table.index(id))?;
    let matches =
        |object: &&Value| filters.iter().all(|name| params.text(name).is_none_or(|value| object[name] == value));
    let objects = table.rows[..end].iter().rev().filter(matches);
    Ok(page.render(objects.clone().count(), objects.cloned()))
}

//! The operator's settings for the portal.

use crate::web_address::{Origin, WebAddress};
use crate::{Color, Logo};

/// The tenant portal's address, branding and embedding rules.
#[derive(Debug, Clone, Default)]
pub struct Portal {
    /// The portal's public URL.
    pub address: WebAddress,
    /// The brand name to display.
    pub name: String,
    /// The URL that the brand name links to.
    pub home: Option<WebAddress>,
    /// The colour of buttons and links.
    pub accent: Option<Color>,
    /// The origins that may embed the portal in a frame.
    pub frames: Vec<Origin>,
}

/// The portal in which a problem occurred.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PortalContext {
    /// The portal's settings.
    pub settings: Portal,
    /// The portal's logo.
    pub logo: Option<Logo>,
    /// The path of the tenant's endpoint list, if the link has a valid signature.
    pub base: Option<String>,
}

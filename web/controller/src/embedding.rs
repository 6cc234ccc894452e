//! The address of an embedded view, `embed.html#...`: the lesson step or session that it shows, and its captions.

use lab_common::id::TopicPartition;
use lab_lessons::format::scene::Scene;

use crate::route::{RELEASE, decode, encode, partition, with_current_names};

pub const MAX_CAPTIONS: usize = 20;
pub const MAX_CAPTION_CHARS: usize = 300;
/// The latest time of a caption or a clip. A session's link has the same limit.
pub const MAX_SECONDS: f64 = 7200.0;

#[derive(Clone, Debug, PartialEq)]
pub struct Embedding {
    pub content: Content,
    /// The author's captions. They replace a step's own text.
    pub captions: Vec<Caption>,
    /// The release that made the address.
    pub release: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Content {
    /// A lesson's step, or its first one.
    Step {
        lesson: String,
        step: Option<String>,
    },
    Session(Clip),
}

/// An excerpt of a shared session: a range of time, and the scene or partition to show.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Clip {
    /// The text after `s=` in a shared link.
    pub link: String,
    pub scene: Option<Scene>,
    pub partition: Option<TopicPartition>,
    pub from_ms: Option<u64>,
    pub until_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caption {
    /// The time on the view's clock from which the caption is shown.
    pub at_ms: u64,
    pub text: String,
}

impl Embedding {
    pub fn new(content: Content) -> Self {
        Self { content, captions: Vec::new(), release: Some(RELEASE.into()) }
    }

    /// Parses the URL fragment `address`. An error is a sentence for the reader.
    pub fn parse(address: &str) -> Result<Self, String> {
        let pairs: Vec<(&str, &str)> =
            address.trim_start_matches('#').split('&').map(|pair| pair.split_once('=').unwrap_or((pair, ""))).collect();
        let all = |name: &'static str| pairs.iter().filter(move |(key, _)| *key == name).map(|(_, value)| *value);
        let one = |name| all(name).next();
        let content = match (one("lesson"), one("s")) {
            (Some(lesson), None) => step(lesson, one("step")),
            (None, Some(link)) => Content::Session(Clip {
                link: one("if").map_or_else(|| link.into(), |setting| format!("{link}&if={setting}")),
                scene: one("scene").map(scene).transpose()?,
                partition: one("partition").map(partition).transpose()?,
                from_ms: one("from").map(milliseconds).transpose()?,
                until_ms: one("until").map(milliseconds).transpose()?,
            }),
            _ => {
                return Err(
                    "The address must name either a lesson or a shared session. Share gives such an address.".into()
                );
            }
        };
        if all("caption").count() > MAX_CAPTIONS {
            return Err(format!("The address has more than {MAX_CAPTIONS} captions."));
        }
        let captions = all("caption").map(caption).collect::<Result<_, _>>()?;
        Ok(Self { content, captions, release: one("release").map(String::from) })
    }

    /// Returns the URL fragment that [`Self::parse`] reads, without its `#`. The view shows `title` until it is
    /// started.
    pub fn fragment(&self, title: &str) -> String {
        let mut parts = vec![self.content.fragment()];
        if let Content::Session(clip) = &self.content {
            parts.extend(clip.scene.map(|scene| format!("scene={}", scene.name())));
            parts.extend(clip.partition.iter().map(|partition| format!("partition={partition}")));
            parts.extend(clip.from_ms.map(|ms| format!("from={}", seconds(ms))));
            parts.extend(clip.until_ms.map(|ms| format!("until={}", seconds(ms))));
        }
        parts.push(format!("title={}", encode(title)));
        parts.extend(self.captions.iter().map(|it| format!("caption={}:{}", seconds(it.at_ms), encode(&it.text))));
        parts.extend(self.release.iter().map(|release| format!("release={release}")));
        parts.join("&")
    }

    /// Returns the URL fragment that opens the same content in the whole application.
    pub fn fragment_in_application(&self) -> String {
        let release = self.release.as_ref().map(|release| format!("&release={release}"));
        let partition = match &self.content {
            Content::Session(Clip { partition: Some(partition), .. }) => format!("&partition={partition}"),
            _ => String::new(),
        };
        self.content.fragment() + &release.unwrap_or_default() + &partition
    }

    /// Returns the caption that is shown at `now_ms` on the view's clock.
    pub fn caption_at(&self, now_ms: u64) -> Option<&Caption> {
        self.captions.iter().filter(|caption| caption.at_ms <= now_ms).max_by_key(|caption| caption.at_ms)
    }
}

impl Content {
    fn fragment(&self) -> String {
        match self {
            Self::Step { lesson, step: None } => format!("lesson={lesson}"),
            Self::Step { lesson, step: Some(step) } => format!("lesson={lesson}&step={step}"),
            Self::Session(clip) => format!("s={}", clip.link),
        }
    }
}

/// Returns the step under its current names, which differ if its lesson has been merged into another.
fn step(lesson: &str, step: Option<&str>) -> Content {
    let given = Content::Step { lesson: lesson.into(), step: step.map(String::from) };
    let current = with_current_names(&format!("#{}", given.fragment()));
    let place = current.trim_start_matches("#lesson=");
    let (lesson, step) = place.split_once("&step=").map_or((place, None), |(lesson, step)| (lesson, Some(step)));
    Content::Step { lesson: lesson.into(), step: step.map(String::from) }
}

fn scene(name: &str) -> Result<Scene, String> {
    let found = Scene::ALL.into_iter().find(|scene| scene.name() == name);
    found.ok_or_else(|| format!("The address names the unknown scene \"{name:.40}\"."))
}

fn caption(value: &str) -> Result<Caption, String> {
    // Some editors encode the colon too.
    let decoded = decode(value);
    let (at, text) = decoded.split_once(':').ok_or("A caption in the address is not of the form SECONDS:TEXT.")?;
    if text.chars().count() > MAX_CAPTION_CHARS {
        return Err(format!("A caption in the address has more than {MAX_CAPTION_CHARS} characters."));
    }
    Ok(Caption { at_ms: milliseconds(at)?, text: text.into() })
}

/// Parses a number of seconds, such as `12.5`.
pub fn milliseconds(seconds: &str) -> Result<u64, String> {
    let parsed = seconds.parse::<f64>().ok().filter(|seconds| (0.0..=MAX_SECONDS).contains(seconds));
    let parsed = parsed.ok_or_else(|| format!("\"{seconds:.40}\" is not a time from 0 to {MAX_SECONDS} seconds."))?;
    Ok((parsed * 1000.0).round() as u64)
}

pub fn seconds(ms: u64) -> String {
    (ms as f64 / 1000.0).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_reads_back() {
        let clip = Clip {
            link: "1/sandbox/1/c0~0&if=acks=1".into(),
            scene: Some(Scene::Replication),
            partition: Some(TopicPartition::new("my-orders", 2)),
            from_ms: Some(1500),
            until_ms: Some(20_000),
        };
        let mut embedding = Embedding::new(Content::Session(clip));
        embedding.captions = vec![Caption { at_ms: 2001, text: "a&s=b: <i>100%</i> #é\"".into() }];
        assert_eq!(Embedding::parse(&embedding.fragment("A & B")), Ok(embedding));
    }

    #[test]
    fn only_a_lesson_or_a_session_can_be_embedded() {
        for address in ["", "#live", "#topics", "#sandbox", "#lesson=isr&s=1"] {
            assert!(Embedding::parse(address).unwrap_err().contains("either a lesson or"), "{address}");
        }
        let current = Content::Step { lesson: "acks".into(), step: Some("minimum".into()) };
        assert_eq!(Embedding::parse("#lesson=min-insync&step=predict").map(|it| it.content), Ok(current));
    }

    #[test]
    fn input_beyond_a_limit_is_rejected() {
        for (rest, expected) in [
            ("&caption=1:a".repeat(MAX_CAPTIONS + 1), "more than 20 captions"),
            (format!("&caption=1:{}", "a".repeat(MAX_CAPTION_CHARS + 1)), "more than 300 characters"),
            ("&caption=a".into(), "SECONDS:TEXT"),
            ("&from=NaN".into(), "\"NaN\" is not a time"),
            ("&until=7201".into(), "\"7201\" is not a time"),
            ("&scene=x".into(), "unknown scene"),
        ] {
            let error = Embedding::parse(&format!("#s=1{rest}")).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A kind of configuration entry that the dashboard can edit.</summary>
/// <param name="Name">The name of the kind in config requests.</param>
/// <param name="Noun">The singular noun for an entry, used in messages.</param>
internal sealed record ConfigKind(string Name, string Noun)
{
    public static readonly ConfigKind Checks = new("checks", "check");
    public static readonly ConfigKind Rules = new("rules", "rule");
    public static readonly ConfigKind Receivers = new("receivers", "receiver");
    public static readonly ConfigKind ScrapeTargets = new(ScrapeTargetCatalog.Kind, "scrape target");
}

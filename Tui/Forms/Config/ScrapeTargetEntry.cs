namespace ClusterMonitor.Tui.Forms.Config;

internal sealed class ScrapeTargetEntry(ConfigItem item) : LoadedEntry(item)
{
    public ScrapeStatus Status => Item.ScrapeStatus ?? new ScrapeStatus { State = "unknown" };

    public string Url => Format(ScrapeTargetCatalog.UrlKey);

    public string Nodes => string.Join(' ', GetStrings(ScrapeTargetCatalog.NodesKey));

    public string ScrapingCount => Status.Matched > 0 ? $"{Status.Scraping} of {Status.Matched}" : "-";
}

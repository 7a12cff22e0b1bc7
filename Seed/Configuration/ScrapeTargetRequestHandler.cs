namespace ClusterMonitor.Seed.Configuration;

/// <summary>Lists the scrape targets with their status.</summary>
/// <param name="router">The actor that routes requests to the monitoring actors.</param>
internal sealed class ScrapeTargetRequestHandler(ConfigService config, ICanTell router)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    public async Task<IMessage> ListAsync(ListConfig request)
    {
        var list = config.List(request.Kind, request.DisabledOnly);
        if (request.DisabledOnly || list.Items.Count == 0)
        {
            return list;
        }

        var response = await QueryStatusAsync().ConfigureAwait(false);
        foreach (var item in list.Items)
        {
            item.ScrapeStatus = GetStatus(item, response);
        }

        return list;
    }

    private static ScrapeStatus GetStatus(ConfigItem item, IMessage response) => response switch
    {
        _ when item.Problem.Length > 0 => new ScrapeStatus { State = "not scraped", Messages = { item.Problem } },
        ScrapeStatusList list when list.Targets.TryGetValue(item.Name, out var status) => status,
        QueryRefused error => new ScrapeStatus { State = "unknown", Messages = { error.Text } },
        _ => new ScrapeStatus { State = "pending" },
    };

    private async Task<IMessage> QueryStatusAsync()
    {
        try
        {
            return await router.Ask<IMessage>(new ScrapeStatusQuery(), StatusTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "the request timed out" };
        }
    }
}

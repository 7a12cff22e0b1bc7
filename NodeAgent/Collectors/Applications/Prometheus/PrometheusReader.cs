using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Scrapes an endpoint that serves the Prometheus text format.</summary>
internal sealed class PrometheusReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const int MaxFamiliesInMessage = 5;
    private const int MaxFamilyListLength = 1_500;

    private readonly ScrapeClient _client = new(target, context);
    private readonly ScrapeParser _parser = new(target.Name, target.Options as FamilyFilter ?? new FamilyFilter([]));
    private bool _hasSucceeded;
    private bool _hasLastScrapeFailed;
    private bool _hasBaseline;

    public static ApplicationType Type { get; } =
        new("prometheus", AddressFormats.Url, (target, context) => new PrometheusReader(target, context))
        {
            Interval = TimeSpan.FromSeconds(15),
            Timeout = TimeSpan.FromSeconds(10),
            MatchesProgram = EndpointLocator.IsExporter,
            MatchesLabels = EndpointLocator.HasScrapeLabel,
            IsNamedAfterProgram = true,
            HasSeriesLimit = true,
            ReadOptions = block => new FamilyFilter(block.GetStrings("keep"))
            {
                KeepLabels = block.GetStrings("keep-labels"),
                Histograms = block.GetOptionalString("histograms") switch
                {
                    null or "auto" => HistogramMode.Auto,
                    "summed" => HistogramMode.Summed,
                    "full" => HistogramMode.Full,
                    var text => throw block.CreateError("histograms", $"must be auto, summed or full, got \"{text}\""),
                },
            },
        };

    /// <summary>
    /// Gets whether the process was matched by name only and has never been scraped. Failures do not alert in this state.
    /// </summary>
    private bool IsUnconfirmed =>
        !_hasSucceeded && target is { HasResponded: false, Process: { } process } && !EndpointLocator.HasScrapeLabel(process.Labels);

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var url = EndpointLocator.GetUrl(target);
        var address = reading.Address = url.GetLeftPart(UriPartial.Path);
        var limit = context.ScrapeBudget.GetLimit(this, target.MaxSeries, target.MaxSharedSeries);
        var followsFailure = _hasLastScrapeFailed;
        _parser.Begin(limit, (long)context.Time.GetElapsedTime(0).TotalMilliseconds, _hasBaseline);
        _hasBaseline = false;
        try
        {
            await _client.ScrapeAsync(url, _parser, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _hasLastScrapeFailed = true;
            if (_hasSucceeded)
            {
                throw;
            }

            context.ScrapeBudget.SetDemand(this, default);
            if (IsUnconfirmed && ApplicationStatus.FromException(e) is { IsDown: true } status)
            {
                throw new ApplicationStatusException(ApplicationStatus.NeedsSetup(
                    $"no metrics found ({(e is OperationCanceledException ? "no response" : status.Message)}); "
                        + "configure the URL or disable the application in agent.conf",
                    target.FormatConfig(address)));
            }

            throw;
        }

        _hasSucceeded = true;
        _hasLastScrapeFailed = false;
        var result = _parser.Complete(followsFailure, GetBucketLimit(limit));
        context.ScrapeBudget.SetDemand(this, result.Demand);
        context.ScrapeBudget.SetBucketDemand(this, _parser.KeptSize, result.BucketDemand);
        foreach (var value in result.Values)
        {
            reading.Add(value.Metric, value.Value, value.ReadAt);
        }

        reading.AddOmittedSeries(result.OmittedCount);

        // Only a decrease in uptime matters, so use the monotonic clock. Otherwise, a clock adjustment would look like a restart.
        reading.UptimeSeconds = context.Time.GetElapsedTime(0).TotalSeconds - result.StartTime;
        reading.Status = Describe(result, limit, url.Query.Length == 0 ? address : address + "?QUERY");
        AddLabeledHistograms(reading, result);
        AddFamilyNotice(reading, "no room for buckets; select fewer metrics with keep", result.HistogramsWithoutBuckets);
        AddFamilyNotice(
            reading, $"more than {FoldedHistogram.MaxBuckets} bucket bounds; set histograms = full", result.HistogramsWithTooManyBuckets);
        AddFamilyNotice(reading, "infinite values are not stored", result.InfiniteFamilies);

        // While its target is down, an exporter omits counters that already exist.
        _hasBaseline = ExporterTarget.AddUpMetric(reading);
    }

    public void Dispose()
    {
        context.ScrapeBudget.Remove(this);
        _client.Dispose();
    }

    private static IEnumerable<string> Truncate(List<string> items, int count) =>
        items.Count <= count ? items : items.Take(count).Append($"and {items.Count - count} more");

    private static void AddFamilyNotice(ApplicationReading reading, string text, ImmutableArray<string> families)
    {
        if (!families.IsEmpty)
        {
            AddNotices(reading, [$"{text}: {string.Join(", ", Truncate([.. families], MaxFamiliesInMessage))}"]);
        }
    }

    /// <summary>An endpoint with <c>max-series</c> can also use the rest of its own limit.</summary>
    private SeriesSize GetBucketLimit(SeriesSize limit)
    {
        var share = context.ScrapeBudget.GetBucketLimit(this, _parser.KeptSize);
        return target.MaxSeries is null ? share : SeriesSize.Max(share, limit - _parser.KeptSize);
    }

    private void AddLabeledHistograms(ApplicationReading reading, ScrapeResult result)
    {
        var histograms = _parser.LabeledHistograms;
        var wantsLabels = target.Options is not FamilyFilter { Histograms: HistogramMode.Summed };
        var otherSeries = SeriesSize.Sum(result.Values.Select(value => SeriesSize.Measure(value.Metric)));
        context.ScrapeBudget.AllocateHistogramLabels(this, otherSeries, wantsLabels ? histograms.Demand : default, histograms.Admit);
        var summed = histograms.Write(reading, result, _parser);
        if (!wantsLabels || summed.Count == 0)
        {
            return;
        }

        var limit = ScrapeBudget.MaxWithHistogramLabels;
        var limitReason = $"limit: {limit.SeriesCount} series and {limit.Bytes >> 20} MiB per node; select fewer metrics with keep";
        var notices = summed.GroupBy(pair => pair.Value ?? limitReason, pair => pair.Key).Select(
            names => $"histogram labels dropped ({names.Key}): {string.Join(", ", Truncate([.. names], MaxFamiliesInMessage))}");
        AddNotices(reading, notices);
    }

    private static void AddNotices(ApplicationReading reading, IEnumerable<string> notices)
    {
        var message = string.Join("; ", notices.Prepend(reading.Status.Message).Where(text => text.Length > 0));
        reading.Status = reading.Status.IsComplete ? ApplicationStatus.Notice(message) : reading.Status with { Message = message };
    }

    private string GetLimitAdvice(SeriesSize limit)
    {
        if (target.Process?.Pod is null)
        {
            return "set max-series or select metrics with keep";
        }

        var isNodeFull = limit.SeriesCount < (target.MaxSharedSeries ?? ScrapeBudget.MaxPerEndpoint.SeriesCount);
        var setting = isNodeFull ? ScrapeBudget.ConfigKey : $"the {Discovery.PodDiscovery.MaxSeriesAnnotation} annotation";
        return $"raise {setting} or select metrics with the {Discovery.PodDiscovery.KeepAnnotation} annotation";
    }

    private ApplicationStatus Describe(ScrapeResult result, SeriesSize limit, string address)
    {
        if (result.Omitted.IsEmpty)
        {
            var emptyMessage = target.Options is FamilyFilter { HasPatterns: true }
                ? "no metrics match the keep patterns"
                : "the endpoint exposes no application metrics";
            return ApplicationStatus.Ok with { Message = result.InvalidLines ?? (result.Values.IsEmpty ? emptyMessage : "") };
        }

        var families = result.Omitted.Select(f => $"{f.Family} ({f.SeriesCount})").ToList();
        var length = 0;
        var listedCount = families.TakeWhile(f => (length += f.Length + "# \n".Length) <= MaxFamilyListLength).Count();
        var example = target switch
        {
            { Assignment: not null } => $"{CliProgram.Name} application edit {target.Name} --keep 'PREFIX_*'",
            { Process.Pod: not null } => $"# Annotate the pod template:\n{Discovery.PodDiscovery.KeepAnnotation}: \"PREFIX_*\"",
            _ => target.FormatConfig(address, "keep = [\"PREFIX_*\"]"),
        };
        return new ApplicationStatus(
            ApplicationState.ApplicationOk,
            $"{result.Omitted.Sum(f => f.SeriesCount)} series omitted (limit: {limit.SeriesCount} series, {limit.Bytes >> 10} KiB of names "
                + $"and labels); {GetLimitAdvice(limit)}. "
                + $"Omitted: {string.Join(", ", Truncate(families, MaxFamiliesInMessage))}"
                + (result.InvalidLines is null ? "" : $"; {result.InvalidLines}"),
            string.Concat(Truncate(families, listedCount).Prepend("Omitted metrics and their series counts:").Select(f => $"# {f}\n"))
                + example);
    }
}

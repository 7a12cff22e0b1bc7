using ClusterMonitor.Seed.Auth;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the files of another product, stores the entries as one change, and reports on each of them.</summary>
internal sealed class ImportHandler(ConfigService service, RuleRequestHandler rules, BoardRequestHandler boards, TimeProvider time)
{
    public Task<IMessage> ImportAsync(ImportConfig request, Caller caller) => request.Format switch
    {
        "prometheus-rules" => ImportRulesAsync(request, caller),
        "grafana" => ImportBoardsAsync(request, caller),
        "uptime-kuma" => Task.FromResult<IMessage>(KumaConverter.Convert(request, service, time.GetUtcNow()).Apply(caller)),
        "gatus" => Task.FromResult<IMessage>(GatusConverter.Convert(request, service).Apply(caller)),
        _ => throw new UserError($"unknown format \"{FreeTextTruncator.Truncate(request.Format)}\"; upgrade the seed"),
    };

    private async Task<IMessage> ImportBoardsAsync(ImportConfig request, Caller caller)
    {
        var (board, metrics) = request.Files is [var file]
            ? GrafanaConverter.Convert(file, request.Name)
            : throw new UserError("import one dashboard at a time");
        var entry = board.Entry;
        if (board.Body is null)
        {
            return new ImportReport { Entries = { entry } };
        }

        var reported = await boards.ListMetricsAsync(scope: null).ConfigureAwait(false);
        var warnings = Store(request, [board], caller);
        entry.MissingMetrics.Add(metrics.Where(metric => !reported.Contains(metric)));
        entry.Status = entry.Reason.Length > 0 ? ImportStatus.Unsupported
            : entry.MissingMetrics.Count > 0 ? ImportStatus.NoData
            : ImportStatus.Working;
        return new ImportReport { Entries = { entry }, Warnings = { warnings } };
    }

    private async Task<IMessage> ImportRulesAsync(ImportConfig request, Caller caller)
    {
        var converted = PrometheusRuleConverter.Convert(request.Files);
        var valid = converted.FindAll(item => item.Body is not null);
        var warnings = Store(request, valid, caller);
        var stored = valid.Where(item => item.Entry.Reason.Length == 0)
            .ToDictionary(item => item.Entry.Name, item => item.Body!, StringComparer.Ordinal);
        var statuses = await rules.ValidateAsync(stored).ConfigureAwait(false);
        foreach (var (entry, _) in valid)
        {
            entry.Reason = entry.Reason.Replace($"rules.{entry.Name}.query", "expr", StringComparison.Ordinal);
            var status = (statuses as RuleStatusList)?.Rules.GetValueOrDefault(entry.Name) ?? new RuleStatus();
            entry.MissingMetrics.Add(status.MissingMetrics);
            if (status is { MissingMetrics.Count: 0, Warning.Length: > 0 })
            {
                entry.Notes.Add(status.Warning.Replace($"rules.{entry.Name}.query: ", "", StringComparison.Ordinal));
            }

            entry.Status = entry.Reason.Length > 0 ? ImportStatus.Unsupported
                : entry.MissingMetrics.Count > 0 || status.Warning.Length > 0 || statuses is not RuleStatusList ? ImportStatus.NoData
                : ImportStatus.Working;
        }

        if (statuses is QueryRefused refused)
        {
            warnings = [.. warnings, $"cannot verify which metrics exist: {refused.Text}"];
        }

        return new ImportReport { Entries = { converted.Select(item => item.Entry) }, Warnings = { warnings } };
    }

    /// <returns>The warnings of the import.</returns>
    private List<string> Store(ImportConfig request, List<ConvertedEntry> entries, Caller caller)
    {
        var plan = new ImportPlan(request, service);
        foreach (var entry in entries)
        {
            plan.AddConverted(entry);
        }

        return [.. plan.Apply(caller).Warnings];
    }
}

using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the files of another product, stores the entries as one change, and reports on each of them.</summary>
internal sealed class ImportHandler(ConfigService service, RuleRequestHandler rules, BoardRequestHandler boards, TimeProvider time)
{
    public Task<IMessage> ImportAsync(ImportConfig request, Caller caller) => request.Format switch
    {
        "prometheus-rules" => ImportRulesAsync(request, caller),
        "grafana" => ImportBoardsAsync(request, caller),
        "uptime-kuma" => Task.FromResult<IMessage>(KumaConverter.Convert(request, time.GetUtcNow()).Apply(service, caller)),
        "gatus" => Task.FromResult<IMessage>(GatusConverter.Convert(request).Apply(service, caller)),
        _ => throw new UserError($"unknown format \"{FreeTextTruncator.Truncate(request.Format)}\"; upgrade the seed"),
    };

    private async Task<IMessage> ImportBoardsAsync(ImportConfig request, Caller caller)
    {
        var ((entry, body), metrics) = request.Files is [var file]
            ? GrafanaConverter.Convert(file, request.Name)
            : throw new UserError("import one dashboard at a time");
        if (body is null)
        {
            return new ImportReport { Entries = { entry } };
        }

        var reported = await boards.ListMetricsAsync(scope: null).ConfigureAwait(false);
        var (outcomes, warnings) =
            service.PutAll(BoardFormat.Kind, [new BatchEntry(entry.Name, _ => body)], request.DryRun, request.Who, caller);
        entry.Change = outcomes[0].Change;
        entry.Reason = outcomes[0].Error ?? "";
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
        var (outcomes, warnings) = service.PutAll(
            RulesDocument.RulesKey,
            [.. valid.Select(item => new BatchEntry(item.Entry.Name, current => Merge(item.Body!, current)))],
            request.DryRun,
            request.Who,
            caller);
        var stored = valid.Zip(outcomes).Where(item => item.Second.Error is null)
            .ToDictionary(item => item.First.Entry.Name, item => item.First.Body!, StringComparer.Ordinal);
        var statuses = await rules.ValidateAsync(stored).ConfigureAwait(false);
        foreach (var ((entry, _), outcome) in valid.Zip(outcomes))
        {
            entry.Change = outcome.Change;
            entry.Reason = outcome.Error?.Replace($"rules.{entry.Name}.query", "expr", StringComparison.Ordinal) ?? "";
            var status = (statuses as RuleStatusList)?.Rules.GetValueOrDefault(entry.Name) ?? new RuleStatus();
            entry.MissingMetrics.Add(status.MissingMetrics);
            if (status is { MissingMetrics.Count: 0, Warning.Length: > 0 })
            {
                entry.Notes.Add(status.Warning.Replace($"rules.{entry.Name}.query: ", "", StringComparison.Ordinal));
            }

            entry.Status = outcome.Error is not null ? ImportStatus.Unsupported
                : entry.MissingMetrics.Count > 0 || status.Warning.Length > 0 || statuses is not RuleStatusList ? ImportStatus.NoData
                : ImportStatus.Working;
        }

        if (statuses is QueryRefused refused)
        {
            warnings = [.. warnings, $"cannot verify which metrics exist: {refused.Text}"];
        }

        return new ImportReport { Entries = { converted.Select(item => item.Entry) }, Warnings = { warnings } };
    }

    /// <summary>Keeps the settings that were added to a previously imported rule, such as overrides or <c>enabled</c>.</summary>
    private static HoconObject Merge(HoconObject imported, ConfigItem? current)
    {
        if (current is null)
        {
            return imported;
        }

        var body = HoconReader.Read(current.Body, current.Name);
        var added = body.Fields.Where(field => !PrometheusRuleConverter.ImportedKeys.Contains(field.Key)).ToList();
        return current.DefaultBody.Length == 0 && body.TryGet("query", out _) && !added.Exists(field => field.Key is "above" or "below")
            ? new HoconObject([.. imported.Fields, .. added], default)
            : throw new ConfigError(QueryRefusal.Conflict, "a different rule has this name; rename the alert in the file");
    }
}

using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History.Mapping;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the files of another product, stores the entries as one change, and reports on each of them.</summary>
internal sealed class ImportHandler(ConfigService service, BoardRequestHandler boards, TimeProvider time)
{
    public Task<IMessage> ImportAsync(ImportConfig request, Caller caller) => request.Format switch
    {
        _ when FindUnusedOption(request) is { } option => throw UserError.ForField(option, $"must not be set for {request.Format}"),
        "prometheus-rules" => ImportQueriesAsync(request, caller, jobs => PrometheusRuleConverter.Convert(request.Files, jobs)),
        "grafana" => ImportQueriesAsync(request, caller, jobs => ConvertDashboard(request, jobs)),
        "uptime-kuma" => Task.FromResult<IMessage>(KumaConverter.Convert(request, service, time.GetUtcNow()).Apply(caller)),
        "gatus" => Task.FromResult<IMessage>(GatusConverter.Convert(request, service).Apply(caller)),
        _ => throw new UserError($"unknown format \"{FreeTextTruncator.Truncate(request.Format)}\"; upgrade the seed"),
    };

    private static string? FindUnusedOption(ImportConfig request) => request switch
    {
        { Name.Length: > 0, Format: "prometheus-rules" or "uptime-kuma" or "gatus" } => "name",
        { Jobs.Count: > 0, Format: "uptime-kuma" or "gatus" } => "jobs",
        { Variables.Count: > 0, Format: "prometheus-rules" or "grafana" or "uptime-kuma" } => "variables",
        { AppriseUrl.Length: > 0, Format: "prometheus-rules" or "grafana" } => "apprise_url",
        { Replace: true, Format: "grafana" } => "replace",
        _ => null,
    };

    private static List<ConvertedEntry> ConvertDashboard(ImportConfig request, JobMap jobs)
    {
        var dashboards = request.Files.Where(file => request.Files.Count == 1 || IsDashboard(file.Text)).ToList();
        if (dashboards is not [var dashboard])
        {
            throw new UserError("import one dashboard at a time, optionally with the files that define its recording rules");
        }

        var rewriter = new QueryRewriter(jobs, PrometheusRuleConverter.ReadRecordingRules(request.Files.Except(dashboards)));
        return [GrafanaConverter.Convert(dashboard, request.Name, rewriter)];

        static bool IsDashboard(string text) =>
            text.AsSpan().TrimStart() is ['{', ..] && text.Contains("\"panels\"", StringComparison.Ordinal);
    }

    private async Task<IMessage> ImportQueriesAsync(ImportConfig request, Caller caller, Func<JobMap, List<ConvertedEntry>> convert)
    {
        var verifier = new QueryVerifier(boards.QuerySender.SendAsync, time.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds());
        var jobs = new JobMap(request.Jobs, await verifier.ListValuesAsync(SeriesNames.JobLabel, SeriesNames.Up).ConfigureAwait(false));
        var converted = convert(jobs);
        var valid = converted.FindAll(item => item.Body is not null);
        foreach (var item in valid)
        {
            await verifier.VerifyAsync(item).ConfigureAwait(false);
        }

        var warnings = Store(request, valid, caller);
        foreach (var (entry, _) in valid)
        {
            if (entry.Reason.Length > 0)
            {
                entry.Reason = entry.Reason.Replace($"rules.{entry.Name}.query", "expr", StringComparison.Ordinal);
                entry.MissingMetrics.Clear();
            }
            else if (entry.MissingMetrics.Count > 0)
            {
                entry.Status = ImportStatus.NoData;
            }
        }

        if (converted.Exists(item => item.Entry.Status == ImportStatus.Inlined))
        {
            warnings.Add("recording rules are not stored; include their files in each import of rules or dashboards that use them");
        }

        return new ImportReport { Entries = { converted.Select(item => item.Entry) }, Warnings = { warnings, jobs.GetWarnings() } };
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

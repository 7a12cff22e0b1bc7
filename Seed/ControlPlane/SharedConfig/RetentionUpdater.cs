using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>Stores each <see cref="AppliedRetention"/>, and warns while a shorter period is pending.</summary>
internal sealed class RetentionUpdater(ConfigStore store, SeedProblemRegistry problems, TimeSpan delay, ClockMonitor clock)
{
    public void Update(SharedSettings settings)
    {
        var periods = SettingDefinition.All.Where(definition => definition.IsRetention).ToDictionary(
            definition => definition,
            definition => settings.GetAppliedRetention(definition).Advance(settings.GetDuration(definition), delay, clock));
        var warnings = periods.Where(period => period.Value.PendingMs > 0).Select(period => FormatWarning(period.Key, period.Value));
        problems.SetAndLog(SeedProblemKind.Notice, "shortened retention", string.Join("; ", warnings));
        try
        {
            if (periods.Any(period => period.Value != settings.GetAppliedRetention(period.Key)))
            {
                store.Update(settings.Seeds[0].Seed, _ => [AppliedRetention.ToChange(periods)]);
            }

            problems.Set(SeedProblemKind.Persistence, "retention", "");
        }
        catch (DatabaseUnavailableError e)
        {
            problems.SetAndLog(
                "retention", new SeedProblem(SeedProblemKind.Persistence, "failed to record the retention periods", e.Message));
        }
    }

    private string FormatWarning(SettingDefinition definition, AppliedRetention retention)
    {
        var change = retention.PeriodMs >= SettingDefinition.MaxDuration.TotalMilliseconds
            ? "is now"
            : $"was shortened from {Durations.Format(retention.PeriodMs)} to";
        return $"{definition.Name} {change} {Durations.Format(retention.PendingMs)}; "
            + $"older data will be deleted after {TimestampFormat.Format(retention.PendingSinceMs + (long)delay.TotalMilliseconds)} UTC, "
            + "unless you revert the change";
    }
}

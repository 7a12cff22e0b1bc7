namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that a domain is registered, and warns before its registration expires.</summary>
internal sealed class DomainProber(RdapClient client) : IProber
{
    /// <summary>The statuses (RFC 8056, section 2) in which a domain is about to be deleted or is not published in the DNS.</summary>
    private static readonly string[] FailedStatuses = ["client hold", "server hold", "redemption period", "pending delete"];

    public async Task ProbeAsync(ProbeContext context)
    {
        var options = context.Task.Domain ?? new DomainOptions();
        var registration = await client.GetDomainAsync(context.Task.Target, options.RdapUrl, context).ConfigureAwait(false);
        var remaining = registration.ExpiresAt - context.Now;
        var days = Quantity.FormatCount((int)remaining.Duration().TotalDays, "day");
        var date = registration.ExpiresAt.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (remaining < TimeSpan.Zero)
        {
            throw CheckException.Failed($"domain expired {days} ago, on {date}");
        }

        if (registration.Statuses.Intersect(FailedStatuses, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } status)
        {
            throw CheckException.Failed($"domain has the status \"{status}\"");
        }

        context.Result.Reason = $"domain expires in {days}, on {date}";
        if (remaining.TotalDays < options.MinDaysValid)
        {
            context.SetWarning(CheckWarningKind.Domain, context.Result.Reason);
        }
    }
}

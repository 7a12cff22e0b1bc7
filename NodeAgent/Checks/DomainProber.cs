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
        var now = context.Now;
        if (registration.RegistryExpiresAt is { } registryExpiresAt && registryExpiresAt < now)
        {
            throw CheckException.Failed(FormatExpiry(registryExpiresAt, now));
        }

        if (registration.Statuses.Intersect(FailedStatuses, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } status)
        {
            throw CheckException.Failed($"domain has the status \"{status}\"");
        }

        if (registration.ExpiresAt is not { } expiresAt)
        {
            context.Result.Reason = "the registry does not publish the expiration date";
            if (options.MinDaysValid > 0)
            {
                context.SetWarning(CheckWarningKind.Domain, $"{context.Result.Reason}; set min-days-valid = 0 to disable this warning");
            }

            return;
        }

        context.Result.Reason = FormatExpiry(expiresAt, now);
        if (expiresAt != registration.RegistryExpiresAt)
        {
            context.Result.Reason += ", according to the registrar";
        }
        else if (registration.Statuses.Contains("auto renew period", StringComparer.OrdinalIgnoreCase))
        {
            context.Result.Reason += ", unless the registrar cancels the automatic renewal";
        }

        if ((expiresAt - now).TotalDays < options.MinDaysValid)
        {
            context.SetWarning(CheckWarningKind.Domain, context.Result.Reason);
        }
    }

    private static string FormatExpiry(DateTimeOffset expiresAt, DateTimeOffset now)
    {
        var days = Quantity.FormatCount((int)(expiresAt - now).Duration().TotalDays, "day");
        var date = expiresAt.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        return expiresAt < now ? $"domain expired {days} ago, on {date}" : $"domain expires in {days}, on {date}";
    }
}

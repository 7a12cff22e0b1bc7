using ClusterMonitor.Seed.Alerts.Notify.Channels;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>An address outside that is called again and again; when that stops, its owner tells people that the monitor is dead.</summary>
internal sealed record DeadMansSwitchConfig(WebAddress Url, TimeSpan Every, TlsTrust Tls, ChannelDependencies Needs)
{
    public const string Key = "sign-of-life";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Reads <c>sign-of-life { url = …, every = 1m }</c>; null: there is none.</summary>
    /// <exception cref="HoconException">It is malformed.</exception>
    public static DeadMansSwitchConfig? Read(HoconValue? block, ChannelDependencies needs)
    {
        if (block is null or HoconScalar { IsNull: true })
        {
            return null;
        }

        if (block is not HoconObject keys)
        {
            throw new HoconException(block.Origin, $"{Key} is {block.Kind}; write {Key} {{ url = \"https://…\" }}");
        }

        var fields = new ReceiverFields(Key, keys, Key);
        var plan = new DeadMansSwitchConfig(
            fields.Address("url"),
            fields.Duration("every", TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(5), TimeSpan.FromDays(1)),
            TlsTrust.Read(fields),
            needs);
        fields.NoOthers();
        return plan;
    }

    /// <summary>Null: it was taken; else the reason, without secrets.</summary>
    public async Task<string?> SendAsync()
    {
        var vault = new SecretRedactor(Needs.Environment);
        using var patience = new CancellationTokenSource(Patience, Needs.Clock);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Url.Reveal(vault));
            request.Headers.UserAgent.ParseAdd("ClusterMonitor");
            var delivery = await HttpPost.SendAsync(request, HttpService.Any, Tls, Needs, vault, patience.Token).ConfigureAwait(false);
            return delivery.Outcome == DeliveryOutcome.Delivered ? null : Words.TextSanitizer.Line(vault.Scrub(delivery.Why), 300);
        }
        catch (OperationCanceledException)
        {
            return $"no answer within {Patience.TotalSeconds} s";
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SecretException)
        {
            return Words.TextSanitizer.Line(vault.Scrub(e.GetBaseException().Message), 300);
        }
    }
}

using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Sends lines to a channel of IRC, or to a person. It stays there for a while after each notification (<see cref="IrcConnectionCache"/>).
/// IRC can't recognise a repeated message; a notification is repeated only when its delivery is uncertain.
/// </summary>
internal sealed partial record IrcChannel(
    HostPort Server,
    TlsTrust? Tls,
    string Nick,
    string Target,
    Secret? Password,
    string SaslUser,
    Secret? SaslPassword,
    Secret? NickServPassword,
    Secret? ChannelKey,
    int MostLines,
    IrcConnectionCache Seat,
    TimeProvider Clock) : IChannel
{
    /// <summary>A line is 512 bytes with all that the server puts before it (RFC 2812, 2.3).</summary>
    private const int LongestLine = 400;

    public string Where => $"IRC {Target} at {Server}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var secure = fields.Flag("tls", true);
        var trust = TlsTrust.Read(fields);
        var nick = fields.OptionalText("nick") is null
            ? "monitor"
            : fields.Text("nick", n => Nickname().IsMatch(n) ? null : "must be a nickname: a letter and up to 15 letters, digits, - or _");
        var user = fields.OptionalText("sasl-user");
        var login = user is null ? fields.OptionalSecret("sasl-password") : fields.Secret("sasl-password");
        if (login is not null && !secure)
        {
            throw fields.Wrong("tls", "on: a password does not go over an open line");
        }

        return new IrcChannel(
            fields.Server("server", secure ? 6697 : 6667),
            secure ? trust : null,
            nick,
            fields.Text("to", t => Channel().IsMatch(t) || Nickname().IsMatch(t) ? null : "must be a channel such as #ops, or a nickname"),
            fields.OptionalSecret("password"),
            user ?? nick,
            login,
            fields.OptionalSecret("nickserv-password"),
            fields.OptionalSecret("channel-key"),
            fields.Integer("lines", 8, 1, 30),
            new IrcConnectionCache(fields.Duration("stay", TimeSpan.FromMinutes(10), TimeSpan.Zero, TimeSpan.FromDays(1)), needs.Clock),
            needs.Clock);
    }

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        try
        {
            await Seat.SayAsync(
                () => ArriveAsync(vault, token), session => session.SayAsync(Target, Lines(notification), "said", token), token)
                    .ConfigureAwait(false);
            return Delivery.Delivered();
        }
        catch (IrcException e)
        {
            // A ban, a key, a name: settings of theirs or ours, that somebody will mend.
            return Delivery.Retry(e.Message);
        }
    }

    public Task LeaveAsync() => Seat.LeaveAsync();

    public IReadOnlyList<string> Lines(Notification notification)
    {
        var all = notification.Alerts.Length + notification.LeftOut;
        var named = all + 1 <= MostLines ? notification.Alerts.Length : Math.Max(0, MostLines - 2);
        var subject = NotificationText.Subject(notification)
            + (NotificationText.Command(notification) is { } command ? $" ({command})" : "");
        if (NotificationText.SubjectSaysAll(notification))
        {
            // All alerts are named.
            named = 0;
            all = 0;
        }

        var lines = notification.Alerts.Take(named).Select(NotificationText.AlertLine).Prepend(subject);
        if (all > named && MostLines > 1 && NotificationText.More(notification, named) is { } more)
        {
            lines = lines.Append(more);
        }

        return [.. lines.Select(l => TextSanitizer.ShortUtf8(l, LongestLine))];
    }

    private async Task<IrcSession> ArriveAsync(SecretRedactor vault, CancellationToken token)
    {
        var session = await IrcSession.OpenAsync(Server, Tls, Clock, token).ConfigureAwait(false);
        try
        {
            var login = Reveal(SaslPassword, vault) is { } secret ? IrcSession.Login(SaslUser, secret) : null;
            vault.Hide(login ?? "");
            await session.RegisterAsync(Nick, Reveal(Password, vault), login, token).ConfigureAwait(false);
            if (Reveal(NickServPassword, vault) is { } password)
            {
                await session.IdentifyAsync(password, token).ConfigureAwait(false);
            }

            if (Channel().IsMatch(Target))
            {
                await session.JoinAsync(Target, Reveal(ChannelKey, vault), token).ConfigureAwait(false);
            }

            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private static string? Reveal(Secret? secret, SecretRedactor vault) => secret is null ? null : vault.Reveal(secret);

    [GeneratedRegex("^[A-Za-z][A-Za-z0-9_-]{0,15}$")]
    private static partial Regex Nickname();

    [GeneratedRegex(@"^[#&+!][A-Za-z0-9_.#-]{1,49}$")]
    private static partial Regex Channel();
}

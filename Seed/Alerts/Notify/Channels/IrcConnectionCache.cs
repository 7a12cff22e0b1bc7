namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// A connection to an IRC server that is kept for a while after each notification, so that people do not see the monitor come and go with
/// every line, and the next notification is there at once. While idle it only answers pings.
/// </summary>
/// <param name="stay">Time after the last notification; zero: it leaves at once.</param>
internal sealed class IrcConnectionCache(TimeSpan stay, TimeProvider clock)
{
    private readonly SemaphoreSlim _gate = new(1);
    private Rest? _rest;

    /// <summary>Sends something, on the open connection or on a new one.</summary>
    public async Task SayAsync(Func<Task<IrcSession>> arrive, Func<IrcSession, Task> say, CancellationToken token)
    {
        await _gate.WaitAsync(token).ConfigureAwait(false);
        try
        {
            var known = await RiseAsync().ConfigureAwait(false);
            if (known is null || !await TryAsync(known, say).ConfigureAwait(false))
            {
                known = await arrive().ConfigureAwait(false);
                await SayAsync(known, say).ConfigureAwait(false);
            }

            await SitDownAsync(known).ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Leaves now. The next message connects again.</summary>
    public async Task LeaveAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            if (await RiseAsync().ConfigureAwait(false) is { } session)
            {
                await QuitAsync(session).ConfigureAwait(false);
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>On an idle connection: the server may have closed it, and then a new one is made.</summary>
    private static async Task<bool> TryAsync(IrcSession session, Func<IrcSession, Task> say)
    {
        try
        {
            await SayAsync(session, say).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is IOException or IrcException)
        {
            return false;
        }
    }

    private static async Task SayAsync(IrcSession session, Func<IrcSession, Task> say)
    {
        try
        {
            await say(session).ConfigureAwait(false);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private static async Task QuitAsync(IrcSession session)
    {
        await session.QuitAsync().ConfigureAwait(false);
        session.Dispose();
    }

    private async Task SitDownAsync(IrcSession session)
    {
        if (stay == TimeSpan.Zero)
        {
            await QuitAsync(session).ConfigureAwait(false);
            return;
        }

        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _rest = new Rest(woken, RestAsync(session, woken.Task));
    }

    private async Task<IrcSession?> RiseAsync()
    {
        if (_rest is not { } rest)
        {
            return null;
        }

        _rest = null;
        rest.Woken.TrySetResult();
        return await rest.Session.ConfigureAwait(false);
    }

    private async Task<IrcSession?> RestAsync(IrcSession session, Task woken)
    {
        using var over = new CancellationTokenSource(stay, clock);
        try
        {
            await session.IdleAsync(woken, over.Token).ConfigureAwait(false);
            return session;
        }
        catch (OperationCanceledException)
        {
            await QuitAsync(session).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or IrcException)
        {
            session.Dispose();
        }

        return null;
    }

    private sealed record Rest(TaskCompletionSource Woken, Task<IrcSession?> Session);
}

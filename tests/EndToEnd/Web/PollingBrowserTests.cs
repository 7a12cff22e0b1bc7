namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests js/lib/poll.js with a fake clock.</summary>
public sealed class PollingBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task Backs_off_after_two_slow_responses_up_to_a_limit_and_then_recovers()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await NavigateAsync("logs");

        // The loop awaits only microtasks, so no other script sees the fake clock.
        var delaysMs = await Page.EvaluateFunctionAsync<int[]>("""
            async () => {
              const { poll } = await import(new URL('../lib/poll.js', document.querySelector('[src$="/logs.js"]').src));
              const realSetTimeout = setTimeout;
              const delays = [];
              let now = 0, duration, reload;
              performance.now = () => now;
              for (duration of [10, 500, 400, 9000, 9000, 10]) {
                delays.push(await new Promise(resolve => {
                  window.setTimeout = (_, delay) => resolve(delay);
                  reload?.();
                  reload ??= poll(1000, async () => { now += duration; });
                }));
              }
              window.setTimeout = realSetTimeout;
              delete performance.now;
              return delays;
            }
            """);

        Assert.Equal([1_000, 1_000, 8_000, 8_000, 30_000, 1_000], delaysMs);
    }
}

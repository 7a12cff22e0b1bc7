namespace ClusterMonitor.EndToEnd;

public sealed class BoardsBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_operator_copies_a_built_in_board_and_changes_its_panels()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await NavigateAsync("boards");
        await WaitForTextAsync("tbody", "Fleet");
        await AssertAccessibleAsync();

        await ClickAsync("[aria-label='Copy Fleet']");
        await FillAsync(("$name", "mine"));
        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        await WaitForExpressionAsync("document.querySelector('.values strong')?.textContent === '1'");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360, 1440);
        AssertNoBrowserErrors();

        await ClickButtonAsync("Add panel");
        await FillAsync(("title", "<i>Answer</i>"), ("type", "value"), ("queries.0.query", "vector(42"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync(".field:has([name='queries.0.query']) .error", "is invalid");
        await FillAsync(("queries.0.query", "vector(42)"));
        await SaveAsync();
        await WaitForTextAsync("#panels > :last-child", "<i>Answer</i>");
        await Page.EvaluateExpressionAsync("document.querySelector('#panels > :last-child').scrollIntoView()");
        await WaitForTextAsync("#panels > :last-child", "42");

        Assert.Matches(@"(?s)<i>Answer</i>.*\b42\b", await Fleet.RunSeedCommandAsync("--unified-cli", "board", "show", "mine"));
    }
}

using System.Text.Json;
using PuppeteerSharp;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Base class for tests that operate the controls and dialogs of the web UI.</summary>
public abstract class WebUiTestBase : ChromiumTestBase
{
    /// <summary>Clicks the first match once it is visible. A script clicks it, because live updates can replace or move it.</summary>
    protected Task ClickAsync(string selector) => ClickLastAsync($"[...document.querySelectorAll({Quote(selector)})].slice(0, 1)");

    /// <summary>Clicks a button or link by its text. A dialog's buttons take precedence over those of the page.</summary>
    protected Task ClickButtonAsync(string label) =>
        ClickLastAsync($"[...document.querySelectorAll('button, a')].filter(control => control.textContent.trim() === {Quote(label)})");

    /// <summary>Replaces the values of controls in the open dialog, or in the page if there is none.</summary>
    protected async Task FillAsync(params (string Name, string Value)[] values)
    {
        foreach (var (name, value) in values)
        {
            var control = await Page.WaitForSelectorAsync(
                $":is(dialog, body:not(:has(dialog)) main) [name='{name}']:not([hidden] *)", new WaitForSelectorOptions { Visible = true });
            if (await control.EvaluateFunctionAsync<bool>("control => control.matches('select')"))
            {
                await control.SelectAsync(value);
            }
            else
            {
                await control.EvaluateFunctionAsync("control => control.select()");
                await control.TypeAsync(value);
            }
        }
    }

    /// <summary>Submits the open dialog and waits until it closes.</summary>
    protected async Task SaveAsync()
    {
        await ClickAsync("dialog .primary");
        await WaitForExpressionAsync("!document.querySelector('dialog')");
    }

    protected Task WaitForTextAsync(string selector, string text) => WaitForExpressionAsync(
        $"[...document.querySelectorAll({Quote(selector)})].some(element => element.innerText.includes({Quote(text)}))");

    /// <summary>Sends an API request with the page's session and asserts that it succeeds.</summary>
    protected async Task SendAsync(string method, string path, string body = "{}") => Assert.Equal(
        "",
        await Page.EvaluateExpressionAsync<string>(
            $"fetch('api/v1/{path}', {{ method: '{method}', body: {Quote(body)} }}).then(response => response.ok ? '' : response.text())"));

    /// <summary>Asserts that the Tab key reaches every control and leaves the page again, and that no element requires a mouse.</summary>
    protected async Task AssertKeyboardAccessibleAsync()
    {
        await Page.EvaluateExpressionAsync("""
            {
              const focusable = 'a[href], button, input, select, textarea, summary, [tabindex]';
              const isShown = element => element.isConnected && element.checkVisibility({ visibilityProperty: true });
              const pending = new Set([...document.querySelectorAll(focusable)].filter(control =>
                isShown(control) && !control.disabled && control.tabIndex >= 0 && (control.type !== 'radio' || control.checked)));
              const mouseOnly = [...document.querySelectorAll('main *')].filter(element =>
                isShown(element) && getComputedStyle(element).cursor === 'pointer'
                  && !element.closest(focusable) && !element.closest('label, tr')?.querySelector(focusable));
              const end = document.body.appendChild(Object.assign(document.createElement('button'), { id: 'end-of-page' }));
              addEventListener('focusin', event => pending.delete(event.target));
              document.body.insertAdjacentElement('afterbegin', Object.assign(end.cloneNode(), { id: 'start-of-page' })).focus();
              window.getUnreachable = () => [...[...pending].filter(isShown), ...mouseOnly].map(element => element.outerHTML).join('\n');
            }
            """);
        for (var presses = 0; await Page.EvaluateExpressionAsync<bool>("document.activeElement.id !== 'end-of-page'"); presses++)
        {
            Assert.True(presses < 1_000, $"The focus is trapped on {Page.Url}");
            await Page.Keyboard.PressAsync("Tab");
        }

        Assert.Equal((Page.Url, ""), (Page.Url, await Page.EvaluateExpressionAsync<string>("getUnreachable()")));
        await Page.EvaluateExpressionAsync("document.querySelectorAll('#start-of-page, #end-of-page').forEach(marker => marker.remove())");
    }

    protected static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    /// <summary>Finds and clicks the control in one script, because a live update can remove it between two scripts.</summary>
    private async Task ClickLastAsync(string candidates)
    {
        var script = $$"""
            {
              const control = {{candidates}}.findLast(control => control.checkVisibility() && !control.disabled);
              control?.click();
              control ? '' : document.body.innerText || 'an empty page';
            }
            """;

        // WaitForExpressionAsync would run the script again if the click caused a navigation.
        await WaitForExpressionAsync($"{candidates}.some(control => control.checkVisibility() && !control.disabled)");
        await Wait.ForAsync($"a click on {candidates}", () => Page.EvaluateExpressionAsync<string>(script), pageText => pageText == "");
    }
}

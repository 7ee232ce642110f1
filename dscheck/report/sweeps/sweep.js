// A violated cell opens its run in the viewer. Without this script, its link leads to the same diagram.
for (const link of document.querySelectorAll("a[data-picture]")) {
  link.onclick = (event) => {
    event.preventDefault();
    const choice = document.getElementById("choice");
    if (choice) {
      choice.value = link.dataset.picture;
      choice.dispatchEvent(new Event("change"));
    }
    window.scrollTo(0, window.scrollY + document.querySelector(".page-controls").getBoundingClientRect().top - 8);
  };
}
